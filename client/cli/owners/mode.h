/* SPDX-License-Identifier: MPL-2.0 */
/* Evaluates the octal and symbolic modes of chmod(1). The function has no state. */
#ifndef CLIENT_CLI_OWNERS_MODE_H
#define CLIENT_CLI_OWNERS_MODE_H

#include <stdbool.h>
#include <stdint.h>

/* Applies TEXT, such as "640" or "u=rwX,go-w", to *MODE. MASK is the umask, which
 * limits a clause that names no class. Returns false if TEXT is invalid. */
bool mode_apply (const char *text, bool is_directory, uint32_t mask, uint32_t *mode);

#endif
