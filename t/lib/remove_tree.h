/* SPDX-License-Identifier: MPL-2.0 */
/* Removes a test's file, or its directory with all contents. */
#ifndef T_LIB_REMOVE_TREE_H
#define T_LIB_REMOVE_TREE_H

#include <ftw.h>
#include <stdio.h>

static inline int remove_entry (const char *path, const struct stat *st, int type,
                                struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove (path);
}

static inline void remove_tree (const char *path)
{
    nftw (path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

#endif
