"""Operations on Riak's types (riak.proto)."""


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def field(number, content):
    """Of a protocol buffer."""
    return varint(number << 3 | 2) + varint(len(content)) + content


# A CounterOp. What follows it are DtOps.
ONE_MORE = b"\x08\x02"
INCREMENT = field(1, ONE_MORE)


def assigning(names):
    return of_fields(names, 3, field(4, b"v"))


def of_fields(names, field_type, update):
    return field(3, b"".join(field(2, field(1, field(1, name.encode()) + b"\x10" + varint(field_type)) + update) for name in names))
