/* SPDX-License-Identifier: MPL-2.0 */
/* A dfs-mount that reopens dirty and locked files after a crash. The search of
 * t/mount/crash_search.py must find this fault. */
#include <stdbool.h>

struct mount;
void __real_recovery_restore (struct mount *mount, bool crashed);
void __wrap_recovery_restore (struct mount *mount, bool crashed);

void __wrap_recovery_restore (struct mount *mount, bool crashed)
{
    (void)crashed;
    __real_recovery_restore (mount, false);
}
