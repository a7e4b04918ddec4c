/* SPDX-License-Identifier: MPL-2.0 */
/* dfs-cluster: makes, starts, stops and watches a whole cluster from one config file.
 */
#include <string.h>

#include "client/cluster/exchange/exchange.h"
#include "client/cluster/verbs.h"

int main (int argc, char **argv)
{
    const bool exchange = argc > 1 && strcmp (argv[1], EXCHANGE_COMMAND) == 0;

    return tool_main (exchange ? &exchange_info : &cluster_info, argc, argv);
}
