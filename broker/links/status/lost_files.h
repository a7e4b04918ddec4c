/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the files that refer to lost chunks, which are chunks without a live replica.
 * While such chunks exist, the leader scans all files page by page on the reader
 * thread, and it repeats the scan when the set of lost chunks changes. At most one page
 * is in flight. These functions run on the reactor thread. */
#ifndef BROKER_LINKS_STATUS_LOST_FILES_H
#define BROKER_LINKS_STATUS_LOST_FILES_H

#include "broker/links/context.h"

#define LOST_PATHS 20 /* paths listed in a status */

typedef struct lost_files lost_files_t;

lost_files_t *lost_files_new (void);
void lost_files_destroy (lost_files_t **self_p);

/* Starts a scan if one is due, or discards the results if no chunk is lost. The reactor
 * calls this function once a second. */
void lost_files_tick (links_t *links);
/* Handles one page of the scan, and releases the reference to JOB. */
void lost_files_page_done (links_t *links, job_t *job);
/* Adds the lost files to OUT. OUT borrows the paths until the next call to this
 * module. */
void lost_files_fill_status (links_t *links, Dfs__ClusterStatusReply *out);
#endif
