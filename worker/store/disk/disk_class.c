/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether each disk of a store is an SSD or an HDD. It runs once, on the thread
 * that calls store_open, before the store accepts chunks. */
#include "common/host.h"
#include "common/log.h"
#include "worker/store/disk/store_private.h"

/* Returns the class of the block device that holds DIR, or DISK_AUTO if the file system
 * has no device, as with tmpfs or ZFS. */
static int ask_kernel (const char *dir)
{
    const int rotates = host_disk_rotates (dir);

    return rotates < 0 ? DISK_AUTO : rotates ? DISK_HDD : DISK_SSD;
}

bool store_classify_disks (store_t *self)
{
    bool labeled[DISK_CLASSES] = {false};
    /* A disk of unknown class joins the detected HDDs, if there are any. It could
     * otherwise attract all new replicas although it is no faster. */
    int unknown = DISK_SSD;

    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        disk->disk_class = self->config.classes ? self->config.classes[i] : DISK_AUTO;
        if (disk->disk_class != DISK_AUTO)
            continue;
        disk->disk_class = ask_kernel (disk->dir);
        if (disk->disk_class == DISK_HDD)
            unknown = DISK_HDD;
    }
    for (size_t i = 0; i < self->n; i++) {
        disk_t *disk = self->disks[i];
        if (disk->disk_class == DISK_AUTO)
            disk->disk_class = unknown;
        labeled[disk->disk_class] |= disk->trouble_code != DFS_ENOTMARKED;
    }
    bool tiered = labeled[DISK_SSD] && labeled[DISK_HDD];
    for (size_t i = 0; tiered && i < self->n; i++)
        log_info ("disk_class", "disk=%s class=%s", self->disks[i]->dir,
                  disk_class_name (self->disks[i]->disk_class));
    return tiered;
}
