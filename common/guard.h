/* SPDX-License-Identifier: MPL-2.0 */
/* Survives a fault in a mapped file. Reading such a file raises SIGBUS if its disk has
 * gone or the file was truncated (doc/design/workers.md). A fault between
 * guard_begin and guard_end continues at sigsetjmp, and the interrupted code releases
 * nothing. Each thread has its own guards, and guards nest. */
#ifndef COMMON_GUARD_H
#define COMMON_GUARD_H

#include <setjmp.h>

typedef struct guard {
    sigjmp_buf env;
    struct guard *outer;
} guard_t;

/* Makes guards catch SIGBUS. A fault outside a guard goes to the previous handler. */
void guard_install (void);
/* Makes all guards of the process catch SIGSEGV too, which a library may raise when it
 * follows an offset in a damaged file. */
void guard_install_segv (void);
/* Use: if (sigsetjmp (*guard_begin (&guard), 0)) { …a fault… } */
sigjmp_buf *guard_begin (guard_t *guard);
void guard_end (const guard_t *guard);
/* Leaves the guarded code as a fault would. Returns if there is no guard. */
void guard_escape (void);

#endif
