/* SPDX-License-Identifier: MPL-2.0 */
/* Declares every section and key of cluster.cfg. The parser reads these tables, and
 * `make update-docs` writes cluster.cfg(5) and etc/cluster.cfg from them. The order of
 * the keys is that of cluster_dump, whose text running nodes compare, so append new
 * keys. The tables are constant, and any thread may read them. */
#ifndef MSGS_CONFIG_CLUSTER_SCHEMA_H
#define MSGS_CONFIG_CLUSTER_SCHEMA_H

#include "common/config/schema.h"
#include "msgs/config/cluster.h"

/* The drafts also hold the values that are kept as text until they are checked. */
typedef struct draft {
    cluster_t c;
    char *id;
} draft_t;

typedef struct node_draft {
    cluster_node_t node;
    uint16_t streams[2];
    char *data;
    char *capacity;
    char *classes;
} node_draft_t;

/* Fills a draft_t. */
extern const schema_section_t cluster_section;
/* Each section fills a cluster_t. The list ends with a NULL name. */
extern const schema_section_t cluster_setting_sections[];
/* Each node of these sections fills a node_draft_t. */
extern const schema_section_t cluster_broker_section, cluster_worker_section;
/* Each node of these sections fills a cluster_node_t. */
extern const schema_section_t cluster_gateway_section, cluster_link_section;
/* Each subsection fills a cluster_webhook_t. */
extern const schema_section_t cluster_webhook_section;

#endif
