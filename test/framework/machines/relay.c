/*
 * Carries IP packets between network namespaces, and loses, delays, repeats and reorders them on their way.
 *
 *   relay NAMESPACE... : makes a device `way` in each, the first for the addresses A.B.0.1, and says "ready".
 *
 * Standard input: `FROM TO LOSS DELAY_MS LATE DOUBLED BYTES_PER_SECOND` sets one direction, with positions from 0,
 * shares from 0 to 1, and 0 for no limit. `count` has it print how many packets came, and how many were fragments.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define HOSTS_MAX 8
#define PACKET_MAX 2048
#define WAITING_MAX 65536
/* What a slow way keeps waiting: more is lost, as in a router. */
#define QUEUE_MS 100

struct way {
  double loss, delay_ms, late, doubled, bytes_per_second, free_at_ms;
};

struct packet {
  struct packet *next;
  double at_ms;
  int to, length;
  unsigned char bytes[];
};

static struct way ways[HOSTS_MAX][HOSTS_MAX];
static int devices[HOSTS_MAX];
static struct packet *first, *last;
static int waiting;

static double now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static int is_lucky(double share) { return drand48() < share; }

static int open_device(const char *name) {
  char path[128];
  snprintf(path, sizeof path, "/run/netns/%s", name);
  int namespace = open(path, O_RDONLY | O_CLOEXEC);
  if (namespace < 0 || setns(namespace, CLONE_NEWNET) != 0) return perror(path), exit(1), -1;
  close(namespace);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  struct ifreq request = {.ifr_name = "way", .ifr_flags = IFF_TUN | IFF_NO_PI};
  if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) return perror("/dev/net/tun"), exit(1), -1;
  return device;
}

static void keep(const unsigned char *bytes, int length, int to, double at_ms) {
  if (waiting >= WAITING_MAX) return;
  struct packet *packet = malloc(sizeof *packet + length);
  packet->at_ms = at_ms;
  packet->to = to;
  packet->length = length;
  memcpy(packet->bytes, bytes, length);
  /* Most packets belong at the end. */
  struct packet **place = first != NULL && last->at_ms <= at_ms ? &last->next : &first;
  while (*place != NULL && (*place)->at_ms <= at_ms) place = &(*place)->next;
  packet->next = *place;
  *place = packet;
  if (packet->next == NULL) last = packet;
  waiting++;
}

static void pass(const unsigned char *bytes, int length, int from, int to) {
  struct way *way = &ways[from][to];
  double at_ms = now_ms();
  if (is_lucky(way->loss)) return;
  if (way->bytes_per_second > 0) {
    if (way->free_at_ms < at_ms) way->free_at_ms = at_ms;
    if (way->free_at_ms - at_ms > QUEUE_MS) return;
    way->free_at_ms += length * 1e3 / way->bytes_per_second;
    at_ms = way->free_at_ms;
  }
  for (int copies = is_lucky(way->doubled) ? 2 : 1; copies > 0; copies--)
    keep(bytes, length, to, at_ms + way->delay_ms * (is_lucky(way->late) ? 2 : 1));
}

static void deliver_due(void) {
  while (first != NULL && first->at_ms <= now_ms()) {
    struct packet *packet = first;
    first = packet->next;
    waiting--;
    /* A device that takes nothing loses the packet. */
    if (write(devices[packet->to], packet->bytes, packet->length) < 0) {
    }
    free(packet);
  }
}

int main(int count, char **names) {
  int hosts = count - 1;
  long packets = 0, fragments = 0;
  if (hosts < 1 || hosts > HOSTS_MAX) return 2;
  struct pollfd inputs[HOSTS_MAX + 1];
  for (int host = 0; host < hosts; host++) {
    devices[host] = open_device(names[host + 1]);
    inputs[host] = (struct pollfd){.fd = devices[host], .events = POLLIN};
  }
  inputs[hosts] = (struct pollfd){.fd = 0, .events = POLLIN};
  setvbuf(stdin, NULL, _IONBF, 0);
  setvbuf(stdout, NULL, _IOLBF, 0);
  puts("ready");
  for (;;) {
    double wait_ms = first == NULL ? 1000 : first->at_ms - now_ms();
    struct timespec wait = {.tv_sec = 0, .tv_nsec = wait_ms <= 0 ? 0 : wait_ms >= 999 ? 999999999 : wait_ms * 1e6};
    ppoll(inputs, hosts + 1, &wait, NULL);
    deliver_due();
    for (int from = 0; from < hosts; from++) {
      unsigned char bytes[PACKET_MAX];
      int length;
      while ((length = read(devices[from], bytes, sizeof bytes)) > 0) {
        /* IPv4 to A.B.0.N; what the system says of itself by IPv6 or to all is nobody's. */
        if (length < 20 || bytes[0] >> 4 != 4 || bytes[18] != 0) continue;
        int to = bytes[19] - 1;
        if (to < 0 || to >= hosts || to == from) continue;
        packets++;
        if ((bytes[6] & 0x3f) != 0 || bytes[7] != 0) fragments++;
        pass(bytes, length, from, to);
      }
    }
    if (inputs[hosts].revents == 0) continue;
    char line[256];
    if (fgets(line, sizeof line, stdin) == NULL) return 0;
    struct way way = {0};
    int from, to;
    if (strcmp(line, "count\n") == 0) printf("%ld %ld\n", packets, fragments);
    else if (sscanf(line, "%d %d %lf %lf %lf %lf %lf", &from, &to, &way.loss, &way.delay_ms, &way.late, &way.doubled,
                    &way.bytes_per_second) == 7 &&
             from >= 0 && from < hosts && to >= 0 && to < hosts)
      ways[from][to] = way;
  }
}
