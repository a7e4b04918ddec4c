/* SPDX-License-Identifier: MPL-2.0 */
#ifndef GATEWAY_ERRORS_H
#define GATEWAY_ERRORS_H

/* The HTTP status that says what the DFS_E… CODE says. */
unsigned errors_http_status (int code);

#endif
