/* The addresses of the node, through rtnetlink. They get the same marks as from lease.sh. */
#include "actions/node/system.h"

#include "actions/node/holder_leases.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include <linux/rtnetlink.h>

enum { REQUEST_SIZE = 256, LIST_TRIES = 5 };

/* This marks an IPv4 address if the name of its device leaves no room for a label. */
enum { MARK_METRIC = 74907490 };

static const uint32_t forever = UINT32_MAX;

/* if_nametoindex and if_indextoname would open a socket for each call. */
static bool look_up_device(const struct system *system, unsigned long call, struct ifreq *request)
{
    return ioctl(mnl_socket_get_fd(system->routes.socket), call, request) == 0;
}

unsigned addresses_device_index(struct system *system, const char *name)
{
    if (strcmp(system->device.name, name) != 0) {
        struct ifreq request = {.ifr_ifindex = 0};
        bool exists = text_copy(request.ifr_name, IFNAMSIZ, name) &&
                      look_up_device(system, SIOCGIFINDEX, &request);
        system->device.index = exists ? (unsigned)request.ifr_ifindex : 0;
        text_copy(system->device.name, sizeof(system->device.name), name);
    }
    return system->device.index;
}

bool addresses_device_name(struct system *system, unsigned index, char name[INTERFACE_SIZE])
{
    if (system->device.name[0] == '\0' || system->device.index != index) {
        struct ifreq request = {.ifr_ifindex = (int)index};
        system->device.index = index;
        text_copy(system->device.name, sizeof(system->device.name),
                  look_up_device(system, SIOCGIFNAME, &request) ? request.ifr_name : "");
    }
    return text_copy(name, INTERFACE_SIZE, system->device.name) && name[0] != '\0';
}

/* The longest of these that fits marks an IPv4 address. */
static bool write_label(char label[IFNAMSIZ], const char *device)
{
    static const char *const ends[] = {"ephor", "eph", "e", ""};
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++)
        if (text_format(label, IFNAMSIZ, "%s:%s", device, ends[i]))
            return true;
    return false;
}

/* Older kernels would ignore the metric and add the address without a mark. */
static bool kernel_has_metrics(void)
{
    struct utsname kernel;
    return uname(&kernel) == 0 && strverscmp(kernel.release, "4.18") >= 0;
}

static uint32_t lifetime_s(const struct nlattr **attributes)
{
    const struct nlattr *times = attributes[IFA_CACHEINFO];
    return times == NULL ? forever
                         : ((const struct ifa_cacheinfo *)mnl_attr_get_payload(times))->ifa_valid;
}

/* IPv6 has no labels: there the mark is a /128 with a lifetime and without duplicate detection. */
static bool has_mark(const struct ifaddrmsg *header, const struct nlattr **attributes,
                     const char *device)
{
    char label[IFNAMSIZ];
    const struct nlattr *metric = attributes[IFA_RT_PRIORITY];
    if (header->ifa_prefixlen == 32 && metric != NULL && mnl_attr_get_u32(metric) == MARK_METRIC)
        return true;
    if (header->ifa_family == AF_INET)
        return attributes[IFA_LABEL] != NULL && write_label(label, device) &&
               strcmp(mnl_attr_get_str(attributes[IFA_LABEL]), label) == 0;
    return header->ifa_prefixlen == 128 && (header->ifa_flags & IFA_F_NODAD) != 0 &&
           lifetime_s(attributes) != forever;
}

struct listing {
    struct system *system;
    bool is_repeated;
    uint32_t own_index; /* This device was the last one with an IPv4 address of the machine. */
};

/* The kernel lists the addresses of a device in their order. */
static void note_own_address(struct listing *listing, const struct ifaddrmsg *header,
                             const char *device)
{
    if (header->ifa_family != AF_INET || header->ifa_scope != RT_SCOPE_UNIVERSE ||
        header->ifa_index == listing->own_index || strcmp(device, "lo") == 0)
        return;
    listing->own_index = header->ifa_index;
    FOR_EACH_LEASE (&listing->system->holder, lease)
        if (!lease->address.is_v6 && strcmp(lease->address.device, device) == 0)
            lease->place = lease->is_here && !listing->is_repeated ? PLACE_FIRST : PLACE_BEHIND;
}

static int on_address(const struct nlmsghdr *message, void *data)
{
    struct listing *listing = data;
    struct system *system = listing->system;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    const struct nlattr *attributes[IFA_RT_PRIORITY + 1];
    struct node_address address = {.is_v6 = header->ifa_family == AF_INET6};
    netlink_attributes(message, sizeof(*header), attributes, IFA_RT_PRIORITY);
    const struct nlattr *own = attributes[attributes[IFA_LOCAL] != NULL ? IFA_LOCAL : IFA_ADDRESS];
    if ((header->ifa_family != AF_INET && !address.is_v6) || own == NULL ||
        !addresses_device_name(system, header->ifa_index, address.device))
        return MNL_CB_OK;
    memcpy(address.bytes, mnl_attr_get_payload(own), address.is_v6 ? 16 : 4);
    bool is_marked = has_mark(header, attributes, address.device);
    holder_note_address(&system->holder, &address, is_marked);
    if (!is_marked)
        note_own_address(listing, header, address.device);
    struct lease *lease = holder_find(&system->holder, &address);
    if (lease != NULL && !is_marked) {
        lease->cutover.prefix = header->ifa_prefixlen;
        lease->cutover.is_tentative = (header->ifa_flags & IFA_F_TENTATIVE) != 0;
    } else if (lease != NULL) {
        lease->is_permanent |= lifetime_s(attributes) > INT32_MAX;
        lease->is_movable |= header->ifa_scope == RT_SCOPE_UNIVERSE;
    }
    return MNL_CB_OK;
}

/* A list that changed while it was read may lack an address, which would confirm its release. The
 * attempts add up, since an address too many only causes its deletion. */
void addresses_list(struct system *system)
{
    int error = EINTR;
    for (int i = 0; i < LIST_TRIES && error == EINTR; i++) {
        struct nlmsghdr *request =
            mnl_nlmsg_put_header(netlink_next(&system->routes, REQUEST_SIZE));
        request->nlmsg_type = RTM_GETADDR;
        request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
        mnl_nlmsg_put_extra_header(request, sizeof(struct ifaddrmsg));
        error = netlink_list(&system->routes, on_address, &(struct listing){system, i > 0, 0});
    }
    if (error != 0)
        text_copy(system->holder.error, sizeof(system->holder.error), strerror(error));
}

/* ---------------------------------------------------------------- changes */

static bool ignores_host_scope(const char *device)
{
    char path[TEXT_SIZE], value[8];
    text_format(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/arp_ignore", device);
    return memory_read_line(AT_FDCWD, path, value, sizeof(value)) == 0 && strcmp(value, "3") == 0;
}

/* The node's own connections must not begin at the address, or they would break when it leaves.
 * addresses.sh explains the scope. IPv6 chooses no source that is not preferred (RFC 6724, rule 3).
 * The scope of an address that exists cannot be changed. */
static uint8_t choose_scope(const struct lease *lease)
{
    bool is_global = lease->address.is_v6 || lease->place != PLACE_ALONE ||
                     (!lease->is_here &&
                      (ignores_host_scope("all") || ignores_host_scope(lease->address.device)));
    return is_global ? RT_SCOPE_UNIVERSE : RT_SCOPE_HOST;
}

static void add_request(struct system *system, const struct lease *lease, bool is_set)
{
    const struct node_address *address = &lease->address;
    size_t size = address->is_v6 ? 16 : 4;
    char label[IFNAMSIZ];
    struct nlmsghdr *request = mnl_nlmsg_put_header(netlink_next(&system->routes, REQUEST_SIZE));
    struct ifaddrmsg *header = mnl_nlmsg_put_extra_header(request, sizeof(*header));
    struct ifa_cacheinfo times = {.ifa_prefered = address->is_v6 ? 0 : lease->life_s,
                                  .ifa_valid = lease->life_s};
    /* An address that has appeared since the listing belongs to an operator. */
    int how = lease->is_here ? NLM_F_REPLACE : NLM_F_EXCL;
    request->nlmsg_type = is_set ? RTM_NEWADDR : RTM_DELADDR;
    request->nlmsg_flags = (uint16_t)(NLM_F_REQUEST | (is_set ? NLM_F_CREATE | how : 0));
    header->ifa_family = address->is_v6 ? AF_INET6 : AF_INET;
    header->ifa_prefixlen = (uint8_t)(8 * size);
    header->ifa_flags = address->is_v6 ? IFA_F_NODAD : 0;
    header->ifa_scope = choose_scope(lease);
    header->ifa_index = addresses_device_index(system, address->device);
    mnl_attr_put(request, IFA_LOCAL, size, address->bytes);
    mnl_attr_put(request, IFA_ADDRESS, size, address->bytes);
    if (!address->is_v6 && write_label(label, address->device))
        mnl_attr_put_strz(request, IFA_LABEL, label);
    else if (!address->is_v6)
        mnl_attr_put_u32(request, IFA_RT_PRIORITY, MARK_METRIC);
    if (is_set)
        mnl_attr_put(request, IFA_CACHEINFO, sizeof(times), &times);
}

/* Neither the label nor the prefix of an address can be changed. The pin serves clients meanwhile.
 * IPv4 may have the address with several prefixes, and a request without IFA_ADDRESS matches any.
 */
static void delete_foreign(struct system *system, struct lease *lease)
{
    const struct node_address *address = &lease->address;
    int error = 0;
    for (int i = 0; i < LIST_TRIES && error == 0; i++) {
        struct nlmsghdr *request =
            mnl_nlmsg_put_header(netlink_next(&system->routes, REQUEST_SIZE));
        struct ifaddrmsg *header = mnl_nlmsg_put_extra_header(request, sizeof(*header));
        request->nlmsg_type = RTM_DELADDR;
        request->nlmsg_flags = NLM_F_REQUEST;
        header->ifa_family = address->is_v6 ? AF_INET6 : AF_INET;
        header->ifa_prefixlen = lease->cutover.prefix;
        header->ifa_index = addresses_device_index(system, address->device);
        mnl_attr_put(request, IFA_LOCAL, address->is_v6 ? 16 : 4, address->bytes);
        error = netlink_send(&system->routes);
    }
}

static const char *change(struct system *system, struct lease *lease)
{
    char label[IFNAMSIZ];
    bool is_set = lease->address_change == ADDRESS_SET;
    if (is_set && !lease->address.is_v6 && !write_label(label, lease->address.device) &&
        !kernel_has_metrics())
        return "a device name of 15 characters needs Linux 4.18";
    if (is_set && lease->cutover.task == TASK_TAKE && lease->is_foreign && lease->acquires)
        delete_foreign(system, lease);
    /* Only adding it again moves it. That would cost an address of an earlier version its routes.
     */
    if (is_set && lease->place == PLACE_FIRST &&
        (lease->is_movable || memory_has_early_address(system))) {
        add_request(system, lease, false);
        lease->place = PLACE_BEHIND;
    }
    if (is_set && !lease->is_here && !lease->cutover.is_copy &&
        choose_scope(lease) == RT_SCOPE_HOST)
        memory_record_early_address(system);
    add_request(system, lease, is_set);
    int error = netlink_send(&system->routes);
    if (error == 0 || (!is_set && (error == EADDRNOTAVAIL || error == ENODEV || error == ENXIO)))
        return NULL;
    return error == ENODEV ? "Cannot find device" : strerror(error);
}

void addresses_change(struct system *system)
{
    FOR_EACH_LEASE (&system->holder, lease)
        if (lease->address_change != ADDRESS_STAYS)
            lease->error = change(system, lease);
}
