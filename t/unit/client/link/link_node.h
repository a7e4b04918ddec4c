/* SPDX-License-Identifier: MPL-2.0 */
/* An entry of the tree in link_model.h. The library's own code compares its extents. */
#ifndef T_UNIT_CLIENT_LINK_LINK_NODE_H
#define T_UNIT_CLIENT_LINK_LINK_NODE_H

#include "client/lib/dfs.h"

typedef struct node {
    char path[160];
    enum dfs_type type;
    uint32_t mode;
    uint64_t mtime, content, xattrs;
    unsigned protection; /* of a directory: KEEP_PRIVATE and KEEP_ENFORCED_MODES */
    /* The following members differ between equal trees. */
    uint64_t inode;     /* of a directory */
    bool patched;       /* it was written in place, so it has a partial chunk */
    uint8_t origin[32]; /* the attribute "content.origin", or zeros */
} node_t;

/* Returns true if the library finds the same content in both files. */
bool node_seems_same (const node_t *a, const node_t *b);
/* Turns a file into its copy in another cluster, which has only complete chunks. */
void node_transfer (node_t *node);

#endif
