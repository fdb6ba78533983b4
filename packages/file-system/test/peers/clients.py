"""What Python's clients of WebHDFS do, against the server at a port."""
import sys

import fsspec
import hdfs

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
print("all is as expected")
