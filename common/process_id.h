/* SPDX-License-Identifier: MPL-2.0 */
/* Returns the ID of this process, normally without a system call. Any thread may call
 * this function. The result is also correct in the child of a fork. */
#ifndef COMMON_PROCESS_ID_H
#define COMMON_PROCESS_ID_H

#include <sys/types.h>

pid_t process_id (void);

#endif
