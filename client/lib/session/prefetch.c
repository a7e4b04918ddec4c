/* SPDX-License-Identifier: MPL-2.0 */
/* The list is short, because each calling thread has at most one prefetch. */
#include "client/lib/session/prefetch.h"

#define FIRST_PIECE (1ULL << 62) /* downloads count from 1 */

void prefetch_expect (prefetch_table_t *table, prefetch_t *prefetch)
{
    prefetch_end (prefetch);
    prefetch->piece = FIRST_PIECE + table->count++;
    LIST_INSERT_HEAD (&table->expected, prefetch, link);
}

void prefetch_end (prefetch_t *prefetch)
{
    if (!prefetch || !prefetch->piece)
        return;
    LIST_REMOVE (prefetch, link);
    prefetch->piece = 0;
}

bool prefetch_any_expected (const prefetch_table_t *table)
{
    return !LIST_EMPTY (&table->expected);
}

void prefetch_receive (prefetch_table_t *table, const frame_t *frame, zmq_msg_t *bytes,
                       const aead_body_t *seal)
{
    prefetch_t *prefetch = LIST_FIRST (&table->expected);

    while (prefetch && prefetch->piece != frame->seq)
        prefetch = LIST_NEXT (prefetch, link);
    if (!prefetch)
        return;
    prefetch_end (prefetch);
    if (!prefetch->arrived)
        zmq_msg_init (&prefetch->bytes);
    zmq_msg_move (&prefetch->bytes, bytes);
    prefetch->frame = *frame;
    prefetch->seal = *seal;
    prefetch->arrived = true;
}
