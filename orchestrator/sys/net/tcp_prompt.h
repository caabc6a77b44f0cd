/* Options for a TCP connection whose messages are few, small and urgent. */
#ifndef SYS_NET_TCP_PROMPT_H
#define SYS_NET_TCP_PROMPT_H

/* Each message leaves at once. A lost one is repeated every 200 ms, six times, before TCP backs
 * off. The connection works without these options, so failures are ignored. */
void tcp_make_prompt(int fd);

#endif
