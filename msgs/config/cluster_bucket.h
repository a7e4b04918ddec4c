/* SPDX-License-Identifier: MPL-2.0 */
/* Checks and frees the address of an S3 server. Any thread may call these functions. */
#ifndef MSGS_CONFIG_CLUSTER_BUCKET_H
#define MSGS_CONFIG_CLUSTER_BUCKET_H

#include "msgs/config/cluster.h"

/* Accepts only an HTTP or HTTPS URL that needs no escaping. Also removes a final slash
 * from URL. */
bool cluster_url_is_valid (char *url);
bool cluster_region_is_valid (const char *region);
/* Frees the members of BUCKET. */
void cluster_clear_bucket (cluster_bucket_t *bucket);

#endif
