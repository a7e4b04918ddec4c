/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the deleted names of a directory or tree, one page at a time. The listing runs
 * on the reader thread. It omits names that were moved away or that exist again. A tree
 * that was removed as a whole appears as one entry. */
#ifndef BROKER_NAMESPACE_QUERY_LIST_DELETED_H
#define BROKER_NAMESPACE_QUERY_LIST_DELETED_H

#include "broker/namespace/query/list_private.h"

/* Fills the page of L with the deleted names in DIR that its user may see. Returns 0 or
 * a negative code. */
int list_deleted (const lister_t *l, uint64_t dir);

#endif
