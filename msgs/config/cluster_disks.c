/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the keys of a node that have one item for each disk: data, capacity and class.
 * It also checks the key index. Any thread may call the functions. A list never fills
 * more than CLUSTER_DISKS slots. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster_read.h"
#include "msgs/usage.h"

/* Splits TEXT at commas and calls EACH with each trimmed item. */
static int each_item (const char *text, int (*each) (const char *item, void *arg),
                      void *arg)
{
    for (const char *p = text;;) {
        size_t len = strcspn (p, ",");
        const char *from = p + strspn (p, " ");
        const char *to = p + len;
        while (to > from && to[-1] == ' ')
            to--;
        char *item = memory_strndup (from, to > from ? (size_t)(to - from) : 0);
        int rc = each (item, arg);
        free (item);
        if (rc < 0)
            return rc;
        if (!p[len])
            return 0;
        p += len + 1;
    }
}

typedef struct items {
    const char *dir;
    cluster_node_t *node;
    size_t n;
    dfs_error_t *err;
} items_t;

static int add_directory (const char *item, void *arg)
{
    items_t *items = arg;
    if (!*item)
        return fail (items->err, DFS_EINVAL,
                     "data: the list contains an empty directory name");
    if (items->n == CLUSTER_DISKS)
        return fail (items->err, DFS_EINVAL, "data: at most %d directories are allowed",
                     CLUSTER_DISKS);
    items->node->data[items->n++] = cluster_absolute (items->dir, item);
    items->node->n_data = items->n;
    return 0;
}

static int add_capacity (const char *item, void *arg)
{
    items_t *items = arg;
    if (items->n == CLUSTER_DISKS)
        return fail (items->err, DFS_EINVAL,
                     "capacity: the list has more sizes than 'data' has directories");
    int rc = units_parse_size (item, &items->node->capacity[items->n++], items->err);
    return rc < 0 ? wrap (items->err, "capacity") : 0;
}

static int add_class (const char *item, void *arg)
{
    items_t *items = arg;
    uint8_t found = 0;
    while (found <= DISK_HDD && strcasecmp (item, disk_class_name (found)) != 0)
        found++;
    if (found > DISK_HDD)
        return fail (items->err, DFS_EINVAL, "class: '%.40s' is not ssd, hdd or auto",
                     item);
    if (items->n < CLUSTER_DISKS)
        items->node->classes[items->n] = found;
    items->n++;
    return 0;
}

static int read_classes (const char *text, cluster_node_t *node, dfs_error_t *err)
{
    items_t items = {NULL, node, 0, err};
    int rc = each_item (text, add_class, &items);
    if (rc == 0 && items.n == 1)
        memset (node->classes, node->classes[0], node->n_data);
    else if (rc == 0 && items.n != node->n_data)
        return fail (err, DFS_EINVAL,
                     "class: give either a single class or one class for each "
                     "directory in 'data'");
    return rc;
}

int cluster_read_disks (const char *dir, const char *data, const char *capacity,
                        const char *classes, cluster_node_t *node, dfs_error_t *err)
{
    items_t items = {dir, node, 0, err};
    int rc = each_item (data, add_directory, &items);
    if (rc == 0 && classes)
        rc = read_classes (classes, node, err);
    if (rc < 0 || !capacity)
        return rc;
    items.n = 0;
    if ((rc = each_item (capacity, add_capacity, &items)) < 0)
        return rc;
    if (items.n == 1)
        for (size_t i = 1; i < node->n_data; i++)
            node->capacity[i] = node->capacity[0];
    else if (items.n != node->n_data)
        return fail (err, DFS_EINVAL,
                     "capacity: give either a single size or one size for each "
                     "directory in 'data'");
    return 0;
}

int cluster_read_index (const char *dir, cluster_node_t *node, dfs_error_t *err)
{
    enum { INDEX_PATH_MAX = 255 };
    char *given = node->index;

    if (!given)
        return 0;
    if (!*given || strchr (given, ','))
        return fail (err, DFS_EINVAL, "index: give one directory for all disks");
    if (node->bucket.url)
        return fail (err, DFS_EINVAL,
                     "index: a worker with a bucket keeps its index in 'data'");
    node->index = cluster_absolute (dir, given);
    free (given);
    if (strlen (node->index) > INDEX_PATH_MAX)
        return fail (err, DFS_EINVAL, "index: the path is longer than %d bytes",
                     INDEX_PATH_MAX);
    for (size_t i = 0; i < node->n_data; i++) {
        const size_t len = strlen (node->data[i]);

        if (strncmp (node->index, node->data[i], len) == 0 &&
            (node->index[len] == '/' || !node->index[len]))
            return fail (err, DFS_EINVAL,
                         "index: choose a directory outside the data directory %s",
                         node->data[i]);
    }
    return 0;
}
