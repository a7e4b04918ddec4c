/* SPDX-License-Identifier: MPL-2.0 */
/* The names that one command has given so far, when it has several sources: no source
 * may replace what another one has just made. 21 to 43 bytes for each name. Main
 * thread. */
#ifndef CLIENT_CLI_UTIL_CLAIMS_H
#define CLIENT_CLI_UTIL_CLAIMS_H

#include "client/cli/util/idset.h"

typedef struct claims {
    bool many; /* there are several sources; else nothing is remembered */
    idset_t names, operands;
} claims_t;

/* The operand SOURCE, which is the thing IDENTITY, goes to DEST. False, with a warning,
 * when it was named before: once is enough. */
bool claims_operand (claims_t *self, const char *source, const char *identity,
                     const char *dest);
/* Whether DEST is there from another source: SOURCE is then refused by name, and *STATUS
 * says so. */
bool claims_taken (const claims_t *self, const char *source, const char *dest,
                   int *status);
void claims_take (claims_t *self, const char *dest);
void claims_clear (claims_t *self);

#endif
