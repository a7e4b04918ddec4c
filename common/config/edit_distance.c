/* SPDX-License-Identifier: MPL-2.0 */
/* Computes the optimal string alignment distance. */
#include "common/config/edit_distance.h"

#include <sys/param.h>

size_t edit_distance (const char *a, size_t a_len, const char *b, size_t b_len)
{
    size_t cost[EDIT_DISTANCE_MAX][EDIT_DISTANCE_MAX];

    if (MAX (a_len, b_len) >= EDIT_DISTANCE_MAX)
        return EDIT_DISTANCE_MAX;
    for (size_t i = 0; i <= a_len; i++)
        for (size_t k = 0; k <= b_len; k++) {
            if (i == 0 || k == 0) {
                cost[i][k] = i + k;
                continue;
            }
            cost[i][k] = MIN (MIN (cost[i - 1][k], cost[i][k - 1]) + 1,
                              cost[i - 1][k - 1] + (a[i - 1] != b[k - 1]));
            if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1])
                cost[i][k] = MIN (cost[i][k], cost[i - 2][k - 2] + 1);
        }
    return cost[a_len][b_len];
}
