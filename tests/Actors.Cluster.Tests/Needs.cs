namespace Actors.Cluster.Tests;

/// <summary>Requirements of tests. A test is skipped where one is missing. In CI it fails instead, so that no skip hides a problem.</summary>
internal static class Needs
{
    /// <summary>Debian's package wamerican: 104,334 lines that nobody of this project wrote.</summary>
    public const string WordList = "/usr/share/dict/american-english";

    public const string DokuWikiFolder = "/usr/share/dokuwiki";

    public static void RootAndNetworkNamespaces() =>
        Require(Environment.IsPrivilegedProcess && NodeProgram.OnPath("ip"), "root and ip(8), to make network namespaces");

    public static void RootAndMounts() => Require(Environment.IsPrivilegedProcess && NodeProgram.OnPath("mount"), "root and mount(8), to mount a small disk");

    public static void RootAndTunnels() =>
        Require(Environment.IsPrivilegedProcess && NodeProgram.OnPath("ip") && File.Exists("/dev/net/tun"), "root, ip(8) and /dev/net/tun, to lose and delay packets");

    public static void Words() => Require(File.Exists(WordList), $"{WordList} (Debian: wamerican)");

    public static void Promtool() => Require(NodeProgram.OnPath("promtool"), "promtool (Debian: prometheus)");

    public static void History(string commit) => Require(
        NodeProgram.OnPath("git") && SystemTool.Succeeds("git", "-C", SourceTree.Root, "cat-file", "-e", commit), $"git and the history of this repository back to {commit}, to build it");

    public static void DokuWiki() =>
        Require(NodeProgram.OnPath("php") && Directory.Exists(DokuWikiFolder), "DokuWiki (Debian: php-cgi and dokuwiki)");

    public static void Django() => Require(NodeProgram.OnPath("django-admin"), "Django 5 or later (conda-forge: django)");

    public static void Ffmpeg() => Require(NodeProgram.OnPath("ffmpeg"), "ffmpeg (Debian: ffmpeg)");

    public static void Nginx() => Require(NodeProgram.OnPath("nginx"), "nginx (Debian: nginx)");

    public static void Pebble() => Require(NodeProgram.OnPath("pebble"), "pebble, as a server of ACME (Debian: pebble)");

    public static void Dig() => Require(NodeProgram.OnPath("dig"), "dig (Debian: bind9-dnsutils)");

    public static void Aws() => Require(NodeProgram.OnPath("aws"), "the AWS command line, to sign URLs (Debian: awscli)");

    public static void SeaweedFs() => Require(NodeProgram.OnPath("weed"), "weed, as a server of S3 (conda-forge: seaweedfs)");

    public static void Chromium() => Require(NodeProgram.OnPath("chromium"), "chromium (Debian: chromium)");

    private static void Require(bool isThere, string what)
    {
        if (isThere)
            return;
        Assert.False(Environment.GetEnvironmentVariable("CI") == "true", $"CI must have {what}: this test may not be skipped there");
        Skip.If(true, $"needs {what}");
    }
}
