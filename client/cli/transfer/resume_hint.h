/* SPDX-License-Identifier: MPL-2.0 */
/* Tells the user how to resume a recursive copy. As with cp(1), repeating the same
 * command puts the tree inside its first copy, although the user probably wants to
 * continue that copy. The functions run on the main thread, and only print hints. */
#ifndef CLIENT_CLI_TRANSFER_RESUME_HINT_H
#define CLIENT_CLI_TRANSFER_RESUME_HINT_H

#include "client/lib/tree/tree.h"

/* Prints a hint if the existing directory DIR, which is about to receive SOURCE as a
 * subdirectory, looks like an earlier copy of SOURCE. That is the case if DIR has only
 * entries that SOURCE has too, or is empty and has the same name. COMMAND is the
 * command to suggest. */
void resume_hint_if_repeated (const char *command, const tree_root_t *source,
                              const tree_root_t *dir);
/* Prints how to resume the first copy of SOURCE to DEST, which stopped early. */
void resume_hint_after_stop (const char *command, const char *source, const char *dest);

#endif
