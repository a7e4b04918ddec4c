/* SPDX-License-Identifier: MPL-2.0 */
/* Replaces the C library's getpid in the daemons. libzmq calls that function whenever
 * it signals a thread or checks for a signal, which is several times for each message.
 * This file is not part of any library, so that it never affects users' programs. */
#include <unistd.h>

#include "common/process_id.h"

pid_t getpid (void)
{
    return process_id ();
}
