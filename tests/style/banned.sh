#!/usr/bin/env bash
# Calls that the project does not use, and what to use instead.
set -u
. tests/style/sources.sh
bad=0

# ban WHERE CALLS INSTEAD: CALLS is a regular expression of function names, WHERE one of paths.
ban() {
    local found
    found=$(sources '*.c' '*.h' | grep -P "$1" |
        xargs -r grep -nHP "(?<![A-Za-z0-9_.>])($2)\s*\(" | grep -vE '^[^:]+:[0-9]+:[[:space:]]*(/\*|\*)')
    if [ -n "$found" ]; then
        echo "$found"
        echo "    instead: $3"
        bad=1
    fi
}

all='.'
ban "$all" 'strcpy|stpcpy|strcat|strncpy|strncat' 'text_format() or memcpy() with a length that was checked'
ban "$all" 'sprintf|vsprintf' 'text_format(), text_append() or snprintf()'
ban "$all" 'gets|scanf|sscanf|fscanf|vsscanf' 'fgets() or getline() and strtoull() with checks'
ban "$all" 'atoi|atol|atoll|atof' 'a parser that refuses trailing text and overflow (strtoull with endptr and errno)'
ban "$all" 'rand|srand|random|srandom|drand48|rand_r' 'base/prng.h with a seed; getrandom() for identities'
ban "$all" 'system|popen|vfork' 'fork() and exec with an argument vector'
ban "$all" 'alloca|strdupa' 'an array of a stated bound, or mem_alloc()'
ban "$all" 'strtok|asctime|ctime|localtime|gmtime|gethostbyname' 'the form that keeps its state with the caller (..._r, getaddrinfo)'
ban "$all" 'tmpnam|mktemp|tempnam' 'mkstemp() or mkdtemp()'
ban "$all" 'signal|setjmp|longjmp' 'sigaction(); forward goto for cleanup'
ban "$all" 'assert' 'PRE, POST, INVARIANT, IMPOSSIBLE of base/contract.h, which stay on in release builds'
ban '^(base|wire|placement|config_master|chainnode|client)/(?!buf\.c)' 'malloc|calloc|realloc|strdup|strndup' \
    'mem_alloc() and its kin (base/buf.h)'
ban '^(?!tests/|tools/chaos/layer/|base/system/condition\.c)' 'pthread_cond_timedwait|pthread_cond_clockwait' \
    'condition_wait_until() (base/system/condition.h)'
ban '^tests/(unit|scenario|sim|fuzz|lib)/' 'sleep|usleep|nanosleep|nng_msleep' 'wait for a condition with a deadline'

# R132: nodes and masters neither discard the result of a read, nor read past the note of failures.
if sources '*.c' | grep -E '^(chainnode|config_master)/' |
    xargs -r grep -nHE '(\(void\)|^    )(kv_get|kv_get_head|kv_scan_end)\(|ops->(get|get_head|iterator_next|iterator_err)\(' | grep .; then
    echo "    instead: the functions of base/kv.h, and use their results; kv_scan_abandon() if corruption does not matter"
    bad=1
fi

# A -q that ends early kills the command before it, which is a failure under pipefail.
if sources '*.sh' | xargs -r grep -nE '\| *grep -[a-zA-Z]*q'; then
    echo "    instead: grep PATTERN >/dev/null"
    bad=1
fi

# A misspelled or moved name in such a condition drops targets and tests without a word.
if { echo CMakeLists.txt && sources CMakeLists.txt '*.cmake'; } |
    xargs -r grep -snHE '^ *(else)?if *\(((.* )?(TARGET|TEST)|EXISTS \$\{CMAKE_[A-Z_]*SOURCE_DIR\}[^ ]*)[ )]'; then
    echo "    instead: no condition, or one that names the reason (CATENA_SANITIZE, FUSE_FOUND)"
    bad=1
fi

exit $bad
