/* Subcommands that are programs of their own. */
#ifndef CATENA_TOOLS_CATENA_SIBLING_H
#define CATENA_TOOLS_CATENA_SIBLING_H

/* Becomes the program words[0]: the one beside this program, which is of the same release, or else
 * the one in PATH. Returns, with errno, only if there is none. */
void sibling_execute(char **words);

#endif
