#!/usr/bin/env python3
"""faulty_disks.py STORE MOUNT: a FUSE file system that shows each disk in STORE once for each controller.

MOUNT/c1-0 is the file STORE/0 as c1 sees it. While a file STORE/c1-0.FAULT exists, that path has the fault:
  hang   requests wait, and are carried out when it ends
  fail   requests end with EIO
  stale  reads return what the disk held when the fault began; writes go through
It speaks the kernel's protocol (linux/fuse.h, version 7.31) itself, and needs root.
"""
import ctypes
import errno
import os
import select
import stat
import struct
import sys

LOOKUP, FORGET, GETATTR, OPEN, READ, WRITE, RELEASE, FSYNC = 1, 2, 3, 14, 15, 16, 18, 20
FLUSH, INIT, INTERRUPT, BATCH_FORGET = 25, 26, 36, 42
HEADER, WRITE_MAX, DIRECT_IO, BIG_WRITES, STALE_BYTES = 40, 128 << 10, 1, 1 << 5, 1 << 20


class Server:
    def __init__(self, store: str, mount: str) -> None:
        self.store = store
        self.names = ["", ""]  # by node id; 1 is the root
        self.old: dict[str, bytes] = {}
        self.fuse = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={self.fuse},rootmode=40000,user_id=0,group_id=0,allow_other"
        if ctypes.CDLL(None, use_errno=True).mount(b"disks", mount.encode(), b"fuse", 0, options.encode()) != 0:
            raise OSError(ctypes.get_errno(), "mount")

    def has(self, name: str, fault: str) -> bool:
        return os.path.exists(os.path.join(self.store, f"{name}.{fault}"))

    def file_of(self, name: str) -> str:
        return os.path.join(self.store, name.split("-")[-1])

    def attributes(self, node: int) -> bytes:
        size = 0 if node == 1 else os.path.getsize(self.file_of(self.names[node]))
        mode = stat.S_IFDIR | 0o755 if node == 1 else stat.S_IFREG | 0o666
        return struct.pack("6Q10I", node, size, size // 512, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 4096, 0)

    def transfer(self, op: int, name: str, body: bytes) -> bytes:
        _, offset, size = struct.unpack_from("QQI", body)
        if self.has(name, "fail"):
            raise OSError(errno.EIO, "fault")
        with open(self.file_of(name), "r+b", buffering=0) as f:
            if op == WRITE:
                return struct.pack("II", os.pwrite(f.fileno(), body[40:40 + size], offset), 0)
            if not self.has(name, "stale"):
                self.old.pop(name, None)
            elif offset + size <= STALE_BYTES:
                return self.old.setdefault(name, f.read(STALE_BYTES))[offset:offset + size]
            return os.pread(f.fileno(), size, offset)

    def result(self, op: int, node: int, body: bytes) -> bytes:
        if op == INIT:
            return struct.pack("4I2H2I36x", 7, 31, 0, BIG_WRITES, 16, 12, WRITE_MAX, 1)
        if op == LOOKUP:
            name = body.rstrip(b"\0").decode()
            if name not in self.names:
                self.names.append(name)
            node = self.names.index(name)
            return struct.pack("4Q2I", node, 0, 1, 1, 0, 0) + self.attributes(node)
        if op == GETATTR:
            return struct.pack("Q2I", 1, 0, 0) + self.attributes(node)
        if op == OPEN:
            return struct.pack("Q2I", 0, DIRECT_IO, 0)
        if op in (READ, WRITE):
            return self.transfer(op, self.names[node], body)
        if op in (RELEASE, FSYNC, FLUSH):
            return b""
        raise OSError(errno.ENOSYS, "not needed")

    def answer(self, request: bytes) -> bool:
        """False: it hangs."""
        _, op, unique, node = struct.unpack_from("IIQQ", request)
        if op in (FORGET, BATCH_FORGET, INTERRUPT):
            return True
        if op in (READ, WRITE) and self.has(self.names[node], "hang"):
            return False
        try:
            error, result = 0, self.result(op, node, request[HEADER:])
        except OSError as e:
            error, result = e.errno or errno.EIO, b""
        try:
            os.write(self.fuse, struct.pack("IiQ", 16 + len(result), -error, unique) + result)
        except FileNotFoundError:
            pass  # the request was withdrawn
        return True

    def run(self) -> None:
        hanging: list[bytes] = []
        while True:
            if select.select([self.fuse], [], [], 0.02 if hanging else None)[0]:
                hanging.append(os.read(self.fuse, WRITE_MAX + 4096))
            hanging = [request for request in hanging if not self.answer(request)]


if __name__ == "__main__":
    Server(sys.argv[1], sys.argv[2]).run()
