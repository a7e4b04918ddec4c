/* SPDX-License-Identifier: MPL-2.0 */
/* Which files need chunks that have no live copy: while there are such chunks the
 * leader looks through all files, page by page on the reader's thread, and again when
 * other chunks are lost. Reactor thread. */
#ifndef BROKER_LINKS_STATUS_LOST_FILES_H
#define BROKER_LINKS_STATUS_LOST_FILES_H

#include "broker/links/context.h"

#define LOST_PATHS 20 /* named in a status */

typedef struct lost lost_files_t;

lost_files_t *lost_files_new (void);
void lost_files_destroy (lost_files_t **self_p);

/* Once a second: begins to look, or forgets what was found. */
void lost_files_tick (links_t *links);
/* A page came back; gives up the reference to JOB. */
void lost_files_page_done (links_t *links, job_t *job);
/* Fills in what is known; borrowed by OUT until the next call of this module. */
void lost_files_fill_status (links_t *links, Dfs__ClusterStatusReply *out);
#endif
