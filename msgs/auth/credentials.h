/* SPDX-License-Identifier: MPL-2.0 */
/* Validates an import of credentials, for clients and brokers. It keeps no state. */
#ifndef MSGS_AUTH_CREDENTIALS_H
#define MSGS_AUTH_CREDENTIALS_H

#include "common/error.h"
#include "msgs/entry.pb-c.h"

enum { MACHINE_LABEL_MAX = 63 };

/* Checks all of REQUEST except its secret, which the leader encrypts. */
int credentials_check_import (const Dfs__OpCredentials *request, dfs_error_t *err);

#endif
