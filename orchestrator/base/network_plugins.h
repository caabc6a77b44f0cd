/* The plugins of Monitoring Plugins that ask a host over the network. Ephor knows their messages,
 * and what their results prove. Of any other plugin it knows only the state. */
#ifndef BASE_NETWORK_PLUGINS_H
#define BASE_NETWORK_PLUGINS_H

#include <stddef.h>

enum network_plugin {
    NETWORK_PLUGIN_NONE,
    NETWORK_PLUGIN_OF_HOST, /* It passes whether or not a service runs. */
    NETWORK_PLUGIN_CONNECTION,
    NETWORK_PLUGIN_REQUEST,
};

/* Recognizes a plugin by the name of its program, also behind sudo, env, nice or timeout. */
enum network_plugin network_plugin_find(char *const *argv, size_t count);

#endif
