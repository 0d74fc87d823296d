"""Reads an intact SST file, independently of the product: format version 5, an index of one or two levels, LZ4."""

FOOTER_BYTES = 53
TRAILER_BYTES = 5  # of a block: its compression and checksum


class Cursor:
    def __init__(self, data):
        self.data = data
        self.at = 0

    def has_more(self):
        return self.at < len(self.data)

    def take(self, count):
        self.at += count
        return self.data[self.at - count:self.at]

    def varint(self):
        number = shift = 0
        while True:
            byte = self.take(1)[0]
            number |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return number

    def handle(self):
        """The offset and size of a block."""
        return self.varint(), self.varint()

    def lz4_length(self, nibble):
        length, more = nibble, 255 if nibble == 15 else 0
        while more == 255:
            more = self.take(1)[0]
            length += more
        return length


def decompress(data):
    cursor, out = Cursor(data), bytearray()
    size = cursor.varint()
    while len(out) < size:
        token = cursor.take(1)[0]
        out += cursor.take(cursor.lz4_length(token >> 4))
        if len(out) < size:
            distance = int.from_bytes(cursor.take(2), "little")
            length = cursor.lz4_length(token & 15) + 4
            out += (out[-distance:][:length] * (length // distance + 1))[:length]
    return bytes(out)


class Table:
    def __init__(self, data):
        self.data = data
        footer = Cursor(data[1 - FOOTER_BYTES:])
        meta_blocks = dict(self.entries(footer.handle()))
        self.index = footer.handle()
        properties = dict(self.entries(Cursor(meta_blocks[b"rocksdb.properties"]).handle()))
        self.family = properties[b"rocksdb.column.family.name"].decode()
        self.is_partitioned = b"rocksdb.index.partitions" in properties

    def block(self, handle):
        """Without its restart points."""
        offset, size = handle
        block = self.data[offset:offset + size]
        if self.data[offset + size] != 0:
            block = decompress(block)
        return Cursor(block[:-4 - 4 * int.from_bytes(block[-4:], "little")])

    def entries(self, handle):
        cursor, key = self.block(handle), b""
        while cursor.has_more():
            shared, own, value_bytes = cursor.varint(), cursor.varint(), cursor.varint()
            key = key[:shared] + cursor.take(own)
            yield key, cursor.take(value_bytes)

    def children(self, handle):
        """The blocks that an index block points to."""
        cursor, offset, size = self.block(handle), 0, 0
        while cursor.has_more():
            shared = cursor.varint()
            cursor.take(cursor.varint())
            if shared == 0:
                offset, size = cursor.handle()
            else:
                zigzag = cursor.varint()
                offset, size = offset + size + TRAILER_BYTES, size + ((zigzag >> 1) ^ -(zigzag & 1))
            yield offset, size

    def data_blocks(self):
        """The start, the end and the records of each. Keys come without their sequence numbers."""
        partitions = self.children(self.index) if self.is_partitioned else [self.index]
        return [(offset, offset + size + TRAILER_BYTES, [(key[:-8], value) for key, value in self.entries((offset, size))])
                for partition in partitions for offset, size in self.children(partition)]
