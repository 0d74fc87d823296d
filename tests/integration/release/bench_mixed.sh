#!/usr/bin/env bash
# The mixed loads of catena-bench do what they report, through the library, HTTP and HTTPS, and notice missing and
# wrong objects. Usage: bench_mixed.sh BIN
. "$(dirname "$0")/../lib/gateways.sh"
export AWS_ACCESS_KEY_ID=AKIATEST AWS_SECRET_ACCESS_KEY=secret-of-the-test
masters=$CATENA_MASTERS
unset CATENA_MASTERS
catena() { "$bin/catena" "$@" --masters "$masters"; }
reports() { jq -e ".results[0] | $1" "$work/out" >/dev/null || complain "not $1: $(cat "$work/out")"; }
says() { grep -q -- "$1" "$work/out" || complain "no \"$1\" in: $(cat "$work/out")"; }

check_loads() { # BUCKET KEY_PREFIX OPTION...
    local bucket=$1 prefix=$2
    shift 2
    local load=("$bin/catena-bench" --json --bucket "$bucket" --size 70000 --inflight 16 --seconds 90s "$@")
    section "$bucket"
    good "${load[@]}" --mix put --keys 40 --once
    good "${load[@]}" --mix delete --keys 10 --once --filled
    catena du "$bucket" --json | jq -e '.items[0].objects == 30' >/dev/null || complain "$bucket lacks 30 objects"
    good "${load[@]}" --mix get,range,put --first-key 10 --keys 30 --filled --operations 90 --rate 300
    reports '.operations == 90 and .not_begun == 0'
    bad "${load[@]}" --mix get --keys 40 --once --filled
    reports '.operations == 30 and .errors == 10'

    catena cp --quiet "catena:$bucket/$prefix-70000-00000011" "catena:$bucket/$prefix-70000-00000012"
    for read in get range; do
        bad "${load[@]}" --mix "$read" --first-key 10 --keys 30 --once --filled
        reports '.errors == 1 and (.first_error | contains("00000012"))'
    done
    good "${load[@]}" --mix put --first-key 20 --keys 19 --once --generation 1
    bad "${load[@]}" --mix get --first-key 20 --keys 20 --once --filled --generation 1
    reports '.errors == 1 and (.first_error | contains("00000039"))'
    good "${load[@]}" --mix get,range,put,delete --keys 20 --operations 200
    reports '.operations == 200 and .missing > 0'
    good "$bin/catena-bench" --json --bucket "$bucket" "$@" --mix get --size 8MiB --keys 1 --once
    reports '.operations == 1'
}

check_loads library bench --only mixed --masters "$masters"
start plain --masters "$masters"
check_loads http s3-bench --only s3-mixed --s3 "$url"
good "$bin/catena-bench" --only s3-put,s3-get,s3-list --s3 "${url#http://}" --keys 1100 --once --seconds 2s

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=bench \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt" 2>/dev/null
start secure --masters "$masters" --tls-cert "$work/tls.crt" --tls-key "$work/tls.key"
check_loads https s3-bench --only s3-mixed --s3 "$url" --s3-ca "$work/tls.crt"
bad "$bin/catena-bench" --only s3-put --s3 "$url"
says --s3-ca

section "bad options"
bad "$bin/catena-bench" --only mixed
says 'needs its operations'
bad "$bin/catena-bench" --only mixed --mix range --size 1KiB
says 'ranges need larger objects'
bad "$bin/catena-bench" --only mixed --mix put --once --keys 5 --skip 5
says 'less than --keys'
[ "$failures" -eq 0 ]
