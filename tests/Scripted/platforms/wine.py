"""Windows, as far as wine shows it. It says nothing about Schannel or NTFS."""
import json
import os
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path
from urllib.error import HTTPError

from systems import LINUX, OTHER_SYSTEM, ROOT, System, main, published, request, until


def on_windows(project, extension):
    return f"{published(project, 'win-x64', 'R:')}.{extension}"


# Under wine 8, the runtime crashes when it finalizes a dynamic method, unless its code may stay writable.
WINDOWS = System(["wine"], on_windows("src/Actors.Node", "exe"), DOTNET_EnableWriteXorExecute="0", WINEPATH="N:\\")


def setUpModule():
    prefix = Path("wine").resolve()
    os.environ.update(WINEPREFIX=str(prefix), WINEDEBUG="-all", WINEDLLOVERRIDES="winedbg.exe=d", LC_ALL="C.UTF-8")
    prefix.mkdir()
    subprocess.run(["wineserver", "--persistent"], check=True)
    unittest.addModuleCleanup(subprocess.run, ["wineserver", "--kill"])
    subprocess.run(["wineboot", "--init"], env=os.environ | {"WINEDLLOVERRIDES": "mscoree=;mshtml=;winemenubuilder.exe="},
                   stderr=subprocess.DEVNULL, check=True)
    (prefix / "dosdevices/z:").unlink()  # it would show /proc
    (prefix / "dosdevices/n:").symlink_to(OTHER_SYSTEM / "dotnet")
    (prefix / "dosdevices/r:").symlink_to(ROOT)


def unpack(archive):
    with tarfile.open(ROOT / f"tests/Actors.Cluster.Tests/Released/{archive}.tar.gz") as packed:
        packed.extractall()
    os.chdir(*os.listdir())


def avoid_native_reflection(project):
    """Under wine 8, a thread overflows its stack after an exception has passed the runtime's native code."""
    file = Path(f"{published(project, 'win-x64')}.runtimeconfig.json")
    settings = json.loads(file.read_text())
    settings["runtimeOptions"]["configProperties"]["Switch.System.Reflection.ForceEmitInvoke"] = True
    file.write_text(json.dumps(settings))


class OnWindows(unittest.TestCase):
    def setUp(self):
        os.chdir(tempfile.mkdtemp(prefix="a user ", dir=Path(os.environ["WINEPREFIX"], "drive_c")))

    def test_a_cluster_outlives_a_kill_and_restarts_in_order(self):
        with WINDOWS.up() as log:
            WINDOWS.actors("put", "greeting", "grüß dich")
            primary = json.loads(request("/v1/status?group=default"))["groups"][0]["primary"]
            WINDOWS.actors("kill", primary)
            self.assertEqual("grüß dich", WINDOWS.actors("get", "greeting"))
            until("the kill", lambda: f"{primary}  pid -  killed" in log.read_text())
            WINDOWS.actors("start", primary)
            WINDOWS.actors("restart", primary)
            WINDOWS.actors("stop", "n2")
            until("the stop", lambda: "n2  pid -  stopped" in log.read_text())
            self.assertEqual("greeting\tgrüß dich\n", WINDOWS.actors("scan"))

    def test_data_and_backups_move_to_linux(self):
        self.move(WINDOWS, LINUX)

    def test_data_and_backups_come_from_linux(self):
        self.move(LINUX, WINDOWS)

    def move(self, writer, reader):
        with writer.up("--nodes", "1", "--data", "data"):
            writer.actors("put", "early", "1")
            writer.actors("backup", "one.backup")
            writer.actors("backup", "--all", "--to", "backups")
            writer.actors("restart", "n1")
            writer.actors("put", "late", "2")
            writer.actors("kill", "n1")
        with reader.up("--nodes", "1", "--data", "data"):
            self.assertEqual("early\t1\nlate\t2\n", reader.actors("scan"))
            self.assertEqual("early\t1\n", self.restored(reader, "one.backup"))
            reader.actors("backups", "check", "backups")
            reader.actors("restore", "--group", "default", "--as", "second", "--from", "backups")
            self.assertEqual("early\t1\n", reader.actors("scan", "--group", "second"))

    def restored(self, system, backup):
        system.actors("group", "create", "copy")
        system.actors("restore", backup, "--group", "copy")
        return system.actors("scan", "--group", "copy")

    def test_the_released_archive_of_format_3_opens(self):
        self.open_format(3)

    def test_the_released_archive_of_format_4_opens(self):
        self.open_format(4)

    def test_the_released_archive_of_format_5_opens(self):
        self.open_format(5)

    def open_format(self, number):
        unpack(f"format-{number}")
        with WINDOWS.up("--config", "old.conf", "--data", "old"):
            for group in "default", "ledger", "clicks":
                self.assertEqual(Path(f"expected/{group}.txt").read_text(), WINDOWS.actors("scan", "--group", group))
            self.assertEqual(Path("expected/default.txt").read_text(), self.restored(WINDOWS, "expected-default.backup"))

    def test_the_released_archive_with_keyspaces_and_an_edge_opens(self):
        unpack("data-8a3f2af")
        expected = json.loads(Path("expected.json").read_text())
        with WINDOWS.up("--config", "cluster.conf", "--data", "data"):
            for option, names in {"--group": ["default", "ledger", "made"], "--keyspace": ["orders", "words"]}.items():
                for name in names:
                    self.assertEqual(expected[name], WINDOWS.actors("scan", option, name))
            # The edge has its settings. It asks the stopped origin, because its old copy lacks "public".
            for path, status in {"/private/report": "403", "/kept": "502"}.items():
                self.assertRaisesRegex(HTTPError, status, request, path, port=25490, Host="www.shop.test")

    def test_each_edge_of_the_example_network_serves(self):
        with WINDOWS.up("--config", "config/cdn.conf"):
            for port in 8090, 8093, 8094, 8095, 8096:
                until(f"the edge at {port}", lambda: "</html>" in request("/", port=port, Host="demo.edge.localhost"))

    def test_the_carts_come_back(self):
        self.assertIn("cart 7 holds: apples pears", WINDOWS.run(on_windows("docs/samples/Actors.Carts", "exe")))

    def test_the_tests_of_the_store_pass(self):
        # One test reads the sources, at the path that they had on Linux.
        self.xunit("Actors.Tests", "StorageTests&FullyQualifiedName!~No_file_of_the_product_syncs")

    def test_the_tests_of_the_tool_pass(self):
        self.xunit("Actors.Node.Tests", "ToolPlatformTests")

    def xunit(self, project, name):
        avoid_native_reflection(f"tests/{project}")
        runner = next(OTHER_SYSTEM.glob("dotnet/sdk/*/vstest.console.dll")).relative_to(OTHER_SYSTEM / "dotnet")
        printed = WINDOWS.run(
            "N:/dotnet.exe", f"N:/{runner}", on_windows(f"tests/{project}", "dll"), f"--TestCaseFilter:FullyQualifiedName~{name}")
        print(printed)
        self.assertRegex(printed, r"Passed: +[1-9]")


main()
