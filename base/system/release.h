/* The version of this build. The build generates the definition (tools/packaging/version.cmake), so
 * a new commit recompiles one file. */
#ifndef CATENA_BASE_SYSTEM_RELEASE_H
#define CATENA_BASE_SYSTEM_RELEASE_H

/* "0.6.0" in a release. Any other build has a suffix: "0.6.0-dev+g1a2b3c4d". It is always one word
 * of fewer than 64 bytes, because scripts and peers split lines at spaces. */
extern const char release_version[];

#endif
