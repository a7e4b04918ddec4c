/* SPDX-License-Identifier: MPL-2.0 */
/* Skips a cmocka case with a reason, which scripts/test-summary prints. */
#ifndef T_LIB_SKIP_H
#define T_LIB_SKIP_H

#define skip_because(reason)                                                           \
    do {                                                                               \
        print_message ("# skipped because %s\n", reason);                              \
        skip ();                                                                       \
    } while (0)

#endif
