/* SPDX-License-Identifier: MPL-2.0 */
/* Disk classes, stored forms, and the counters of live data that workers report for
 * them. The enum values appear in messages and in the worker's index. These are plain
 * values, which any thread may use. */
#ifndef MSGS_USAGE_H
#define MSGS_USAGE_H

#include <stdint.h>

enum disk_class {
    DISK_AUTO = 0, /* only in a configuration: the kernel decides */
    DISK_SSD = 1,
    DISK_HDD = 2,
    DISK_BUCKET = 3, /* the only store of a bucket worker; not a value of `class` */
    DISK_CLASSES
};

enum stored_form {
    FORM_PLAIN = 0,      /* a replica with encoding 0 */
    FORM_COMPRESSED = 1, /* a replica with encoding 1 */
    FORM_SHARD = 2,      /* any copy whose part is not 0 */
    FORMS
};

typedef struct form_usage {
    uint64_t copies;
    uint64_t true_bytes;   /* before encoding */
    uint64_t stored_bytes; /* after encoding, without headers and padding */
} form_usage_t;

/* The sums over several disks. The row DISK_AUTO stays zero. */
typedef struct tier_usage {
    form_usage_t forms[DISK_CLASSES][FORMS];
    uint64_t moved_down; /* stored bytes moved from an SSD to an HDD */
    uint64_t moved_up;   /* stored bytes moved from an HDD to an SSD */
} tier_usage_t;

static inline void form_usage_add (form_usage_t *sum, const form_usage_t *more)
{
    sum->copies += more->copies;
    sum->true_bytes += more->true_bytes;
    sum->stored_bytes += more->stored_bytes;
}

/* Returns the name that cluster.cfg uses for an enum disk_class. */
static inline const char *disk_class_name (int disk_class)
{
    return disk_class == DISK_SSD ? "ssd" : disk_class == DISK_HDD ? "hdd" : "auto";
}

#endif
