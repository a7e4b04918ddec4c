/* SPDX-License-Identifier: MPL-2.0 */
/* An invitation as one line to paste: "dfs1_" and letters, digits, '-' and '_'. Plain
 * functions. */
#ifndef MSGS_AUTH_INVITATION_H
#define MSGS_AUTH_INVITATION_H

#include "common/error.h"
#include "msgs/control.pb-c.h"

/* Returns owned. */
char *invitation_text (const Dfs__Invitation *invitation);
/* TEXT as people paste it: with blanks, line ends or quotes. Every field is in range
 * then; with GUESTS there is no user, and no secret. Returns owned (invitation_free), or NULL. */
Dfs__Invitation *invitation_read (const char *text, dfs_error_t *err);
/* With its secret; NULL is fine. */
void invitation_free (Dfs__Invitation *invitation);

#endif
