/* SPDX-License-Identifier: MPL-2.0 */
/* Which files need chunks that have no live copy: while there are such chunks the
 * leader looks through all files, page by page on the reader's thread, and again when
 * other chunks are lost. Reactor thread. */
#ifndef BROKER_LINKS_STATUS_LOST_FILES_H
#define BROKER_LINKS_STATUS_LOST_FILES_H

#include "broker/links/context.h"

#define LOST_PATHS 20 /* named in a status */

typedef struct lost lost_t;

lost_t *lost_new (void);
void lost_destroy (lost_t **self_p);

/* Once a second: begins to look, or forgets what was found. */
void lost_tick (links_t *links);
/* A page came back; gives up the reference to JOB. */
void lost_found (links_t *links, job_t *job);
/* Fills in what is known; borrowed by OUT until the next call of this module. */
void lost_put (links_t *links, Dfs__ClusterStatusReply *out);
#endif
