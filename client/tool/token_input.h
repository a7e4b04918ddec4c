/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a text that contains tokens, such as a saved email, on the main thread. */
#ifndef CLIENT_TOOL_TOKEN_INPUT_H
#define CLIENT_TOOL_TOKEN_INPUT_H

#include "common/error.h"

/* Returns the owned content of the file PATH, or of standard input if PATH is "-".
 * Returns NULL on error. */
char *token_input_read (const char *path, dfs_error_t *err);
/* Removes a byte order mark and final line ends from TEXT, in place. Returns TEXT. */
char *token_input_trim (char *text);
/* Wipes and frees TEXT, which may be NULL. */
void token_input_free (char *text);

#endif
