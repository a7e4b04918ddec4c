/* SPDX-License-Identifier: MPL-2.0 */
/* The function of read.c that the getattr handler uses. Any thread may call it. */
#ifndef CLIENT_MOUNT_HANDLERS_READ_H
#define CLIENT_MOUNT_HANDLERS_READ_H

#include "client/mount/request/request.h"

/* Delays the getattr that precedes a cached read of FILE, if such a read has just
 * committed appends. The appender waits for the locked page during those commits, and
 * would otherwise write only a few lines for each of them. */
void read_pace (const request_t *request, const open_file_t *file);

#endif
