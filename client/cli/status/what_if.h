/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "analyze --fail", which predicts the effect of losing workers, disks or
 * failure domains. It runs on the main thread and changes nothing. */
#ifndef CLIENT_CLI_STATUS_WHAT_IF_H
#define CLIENT_CLI_STATUS_WHAT_IF_H

#include <stddef.h>

/* Prints the prediction for N simultaneous FAILURES, and returns the exit status. */
int what_if_report (const char *const *failures, size_t n);

#endif
