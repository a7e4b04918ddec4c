/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the pages of LMDB's data format 1, for tables without duplicate keys. */
#ifndef COMMON_KV_PAGE_H
#define COMMON_KV_PAGE_H

#include <endian.h>
#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/bytes.h"

#define DB_PAGE_MIN   4096
#define DB_PAGE_MAX   32768
#define DB_VERSION    1
#define DB_DEPTH_MAX  32
#define DB_META_PAGES 2
#define DB_META_MAGIC 0xbeefc0de
#define DB_NO_PAGE    SIZE_MAX

enum {
    DB_PAGE_BRANCH = 1,
    DB_PAGE_LEAF = 2,
    DB_PAGE_OVERFLOW = 4,
    DB_PAGE_META = 8,
    DB_PAGE_KEYS_ONLY = 0x20
};
enum { DB_NODE_OVERFLOW = 1, DB_NODE_TREE = 2 };
enum { DB_TREE_FREE, DB_TREE_MAIN };

typedef struct db_page {
    size_t number;
    uint16_t pad, flags;
    union {
        struct {
            uint16_t lower, upper; /* the unused bytes */
        };
        uint32_t n_pages; /* of an overflow value */
    };
    uint16_t offsets[]; /* of the nodes */
} db_page_t;

/* LOW and HIGH are the length of the value in a leaf. In a branch, they and FLAGS are
 * the number of the child page. */
typedef struct db_node {
#if BYTE_ORDER == LITTLE_ENDIAN
    uint16_t low, high;
#else
    uint16_t high, low;
#endif
    uint16_t flags, key_len;
    uint8_t key[];
} db_node_t;

typedef struct db_tree {
    uint32_t pad; /* in the free list: the page size */
    uint16_t flags, depth;
    size_t n_branches, n_leaves, n_overflows, n_entries, root;
} db_tree_t;

typedef struct db_meta {
    uint32_t magic, version;
    void *address;
    size_t map_size;
    db_tree_t trees[2];
    size_t last_page, txn;
} db_meta_t;

static inline bool db_is_tree_page (const db_page_t *page, size_t number, size_t size)
{
    const unsigned kind = page->flags & (DB_PAGE_BRANCH | DB_PAGE_LEAF |
                                         DB_PAGE_OVERFLOW | DB_PAGE_KEYS_ONLY);

    return page->number == number && (kind == DB_PAGE_BRANCH || kind == DB_PAGE_LEAF) &&
           page->lower >= sizeof *page && page->lower <= page->upper &&
           page->upper <= size;
}

static inline size_t db_count_nodes (const db_page_t *page)
{
    return (page->lower - sizeof *page) / 2;
}

static inline size_t db_value_len (const db_node_t *node)
{
    return node->low | (size_t)node->high << 16;
}

static inline size_t db_child_of (const db_node_t *node)
{
    return (size_t)(db_value_len (node) | (uint64_t)node->flags << 32);
}

/* Returns node I of PAGE, or NULL if it does not lie within the page. */
static inline db_node_t *db_find_node (const db_page_t *page, size_t i, size_t size)
{
    const size_t offset = page->offsets[i];

    if (offset < page->upper || offset % 2 || offset + sizeof (db_node_t) > size)
        return NULL;
    db_node_t *node = (void *)((uintptr_t)page + offset);
    const size_t len = page->flags & DB_PAGE_BRANCH     ? 0
                       : node->flags & DB_NODE_OVERFLOW ? sizeof (size_t)
                                                        : db_value_len (node);
    return offset + sizeof *node + node->key_len + len <= size ? node : NULL;
}

static inline size_t db_load_number (const uint8_t *at)
{
    size_t number;

    memcpy (&number, at, sizeof number);
    return number;
}

/* Returns the number of unused bytes in PAGE, which begin at *AT. A value of the free
 * list is a count and that many page numbers. The value of a table can look the same,
 * so IN_TABLE rules that out. */
static inline size_t db_slack (const db_page_t *page, size_t number, size_t size,
                               bool in_table, size_t *at)
{
    const size_t count = db_load_number ((const uint8_t *)(page + 1));
    const bool is_tree = db_is_tree_page (page, number, size);
    const bool is_list = !in_table && page->number == number &&
                         page->flags == DB_PAGE_OVERFLOW &&
                         count < (size - sizeof *page) / sizeof count;

    *at = is_tree   ? page->lower
          : is_list ? sizeof *page + (count + 1) * sizeof count
                    : size;
    return (is_tree ? page->upper : size) - *at;
}

static inline MDB_val db_key (const db_node_t *node)
{
    return (MDB_val){node->key_len, (void *)(uintptr_t)node->key};
}

static inline bool db_same_meta (const db_meta_t *a, const db_meta_t *b)
{
    return memcmp (a, b, sizeof *a) == 0;
}

/* LMDB's own order, in which all tables are stored. Most keys begin with a number or a
 * hash, and differ there: that takes no call of memcmp. */
static inline int db_compare (const MDB_val *a, const MDB_val *b)
{
    size_t len = a->mv_size < b->mv_size ? a->mv_size : b->mv_size;
    if (len >= 8 && get_be64 (a->mv_data) != get_be64 (b->mv_data))
        return get_be64 (a->mv_data) < get_be64 (b->mv_data) ? -1 : 1;
    int order = memcmp (a->mv_data, b->mv_data, len);
    return order ? order : (a->mv_size > len) - (b->mv_size > len);
}

#endif
