"""Tests Python's WebHDFS clients against the server whose port is the first argument."""
import sys

import fsspec
import hdfs
import pyhdfs

port = int(sys.argv[1])
data = bytes(range(256)) * 40_000

fs = fsspec.filesystem("webhdfs", host="127.0.0.1", port=port, user="ada")
with fs.open("/python/ü +.bin", "wb") as file:
    for at in range(0, len(data), 1_000_000):
        file.write(data[at : at + 1_000_000])
fs.mv("/python/ü +.bin", "/python/a.bin")
assert fs.glob("/python/*.bin") == ["/python/a.bin"]
assert fs.cat("/python/a.bin") == data
assert fs.cat_file("/python/a.bin", 5_000_000, 5_000_009) == data[5_000_000:5_000_009]
assert fs.ukey("/python/a.bin")["length"] == 28
assert not fs.exists("/python/none")

client = hdfs.InsecureClient(f"http://127.0.0.1:{port}", user="ada")
client.write("notes", "one ")
client.write("notes", "two", append=True)
with client.read("notes") as reader:
    assert reader.read() == b"one two"
client.upload("/python/new.py", __file__)
client.upload("/python/new.py", __file__, overwrite=True)
assert client.list("/python") == ["a.bin", "new.py"]
assert client.content("/python")["fileCount"] == 2
assert client.status("/none", strict=False) is None
assert client.delete("/python", recursive=True)

client = pyhdfs.HdfsClient(f"127.0.0.1:{port}", user_name="ada")
client.create("/pyhdfs/文件", data)
client.append("/pyhdfs/文件", b"end")
assert client.open("/pyhdfs/文件").read() == data + b"end"
assert client.open("/pyhdfs/文件", offset=len(data), length=2).read() == b"en"
assert client.get_file_checksum("/pyhdfs/文件").length == 28
assert client.get_content_summary("/pyhdfs").fileCount == 1
assert client.rename("/pyhdfs/文件", "/pyhdfs/café")
assert client.listdir("/pyhdfs") == ["café"]
assert not client.exists("/pyhdfs/none")
assert client.delete("/pyhdfs", recursive=True)
print("ok")
