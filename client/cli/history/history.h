/* SPDX-License-Identifier: MPL-2.0 */
/* ls --deleted. Main thread. */
#ifndef CLIENT_CLI_HISTORY_HISTORY_H
#define CLIENT_CLI_HISTORY_HISTORY_H

#include <stdbool.h>

/* Shows what was removed from N directories; returns the exit status. */
int history_list_deleted (char **operands, int n, bool recursive);

#endif
