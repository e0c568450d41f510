using System.IO.Enumeration;
using System.Text.Json.Nodes;
using Actors.Edge.Signing;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Edge.Settings;

/// <summary>The HOCON block <c>edge</c>: one edge with one distribution, and no control group.</summary>
/// <param name="Keys">The keys for <c>signed-by</c>.</param>
internal sealed record SingleEdgeSettings(
    Distribution Distribution, LocalSettings Local, HttpCacheOptions Cache, IReadOnlyDictionary<(string Id, string Group), PemKey> Keys)
{
    public const string Path = "edge";

    /// <summary>The first origin. Null if the block names none.</summary>
    public Uri? Origin => Distribution.Behaviors[^1].Origins is [var first, ..] ? new Uri(first) : null;

    public IEnumerable<string> Warnings =>
        Distribution.Misleading.Concat(Distribution.WarningsAt(Local).Select(line => $"{Path}: {line}"));

    /// <summary>The port to which <c>https-only</c> sends a viewer that has named a port.</summary>
    public int? TlsPort { get; init; }

    /// <summary>The port without TLS beside it.</summary>
    public int? PlainPort { get; init; }

    /// <param name="given">These settings go before those of <paramref name="config"/>.</param>
    /// <param name="more">The keys that the caller reads.</param>
    public static SettingsBlock BlockOf(Config config, JsonObject given, params string[] more)
    {
        SettingsBlock.Of(config, Path);     // refuses anything but a block
        var written = config.GetValue(Path);
        var before = SettingsDocument.Of(written);
        var items = new HoconObject();
        foreach (var (key, value) in Presets.Expand(SettingsDocument.Merge(before.DeepClone().AsObject(), given)))
        {
            // A value from the file knows its line, for errors.
            items.Items[key] = JsonNode.DeepEquals(value, before[key]) ? written.GetChildObject(key) : SettingsDocument.ToHocon(value);
        }

        var whole = new HoconValue();
        whole.AppendValue(items);
        string[] own = ["hosts", "behaviors", "keys", UrlRules.Redirects, UrlRules.Rewrites];
        return SettingsBlock.Of(whole, Path, [.. own, .. Behavior.SingleEdgeKeys, .. LocalSettings.Keys, .. more]);
    }

    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static SingleEdgeSettings Read(SettingsBlock block)
    {
        var local = LocalSettings.Read(block, memory => Math.Min(new HttpCacheOptions().MaxObjectBytes, memory));
        var settings = new SingleEdgeSettings(ReadDistribution(block), local, local.CreateCache(), ReadKeys(block.Block("keys")));
        var (cache, behaviors, disk) = (settings.Cache, settings.Distribution.Behaviors, block.Block("disk", "folder", "size"));
        if (disk.Has("folder"))
            cache.DiskPath = FolderName.Read(disk, "folder", "", folder => File.Exists(System.IO.Path.Combine(folder, "cache")));
        cache.DiskBytes = disk.Bytes("size", cache.DiskBytes);
        if (cache.DiskBytes < HttpCacheOptions.MinDiskBytes)
            throw disk.Fault("size", $"= {cache.DiskBytes} is too small: at least {HttpCacheOptions.MinDiskBytes} bytes");
        cache.DiskOwner = settings.Origin?.AbsoluteUri ?? "";
        cache.OriginTimeout = behaviors.Max(behavior => behavior.OriginTimeout * Math.Max(1, behavior.Servers.Count));
        settings.Distribution.RequireBuckets(local, Path);
        var groups = settings.Keys.Keys.Select(key => key.Group);
        return behaviors.Select(behavior => behavior.SignedBy).OfType<string>().Except(groups).FirstOrDefault() is { } group
            ? throw block.Fault($"keys.{group}", "is missing: signed-by names this group, so list its keys, such as { K1 = key.pem }")
            : settings;
    }

    /// <summary>The hosts of a single edge are patterns. Without any, it serves each name.</summary>
    public static bool Serves(Distribution distribution, string host) =>
        distribution.Hosts.Count == 0 || distribution.Hosts.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, host));

    /// <summary>Released files have patterns that a network would refuse. They still count, unless a path is private.</summary>
    private static Distribution ReadDistribution(SettingsBlock block)
    {
        var (behaviors, misleading) = (new List<Behavior>(), Misleading(block, null).ToList());
        var specials = block.Blocks("behaviors", ["path", .. Behavior.SingleEdgeKeys]);
        foreach (var special in specials)
        {
            var path = special.Text("path", Distribution.PathMeaning);
            if (path[0] is not ('/' or '*'))
                throw special.Fault("path", $"= {path} must begin with / or *");
            if (special.IsSet("signed-by"))
            {
                Distribution.RequirePattern(special, path, behaviors);
                if (Spellings.OfPattern(path) is { } line)
                    throw new ConfigurationException($"{special.Path}.{line}");
            }

            behaviors.Add(Behavior.Read(path, special, block, network: null));
            misleading.AddRange(Misleading(special, path));
        }

        behaviors.Add(Behavior.Read("*", block, block, network: null));
        StickyCookie.RequireOneListEach(behaviors, block.Path);
        var read = new Distribution([.. block.Words("hosts").Select(host => host.TrimEnd('.'))], Asks: false, Certificate: null, behaviors)
        {
            Misleading = [.. misleading, .. behaviors.Select(Spellings.OfHostHeader).OfType<string>().Distinct()],
        };
        return read.WithUrlRules(block, host => Serves(read, host));
    }

    private static IEnumerable<string> Misleading(SettingsBlock block, string? path)
    {
        string?[] lines =
            [path is null ? null : Spellings.OfPattern(path), OfList("query"), OfList("cookies"), Spellings.OfList(block, "headers")];
        return lines.OfType<string>().Select(line => $"{block.Path}.{line}");

        string? OfList(string key) => KeyParts.Read(block, key, isSingle: true) is { Except: null, Only: { } names }
            ? Spellings.OfNames(key, names, Spellings.AdviceFor(key))
            : null;
    }

    private static Dictionary<(string, string), PemKey> ReadKeys(SettingsBlock groups) => (
        from name in groups.Names
        from id in groups.Block(name).Names
        select ((id, name), ReadKey(groups.Block(name), id))).ToDictionary();

    private static PemKey ReadKey(SettingsBlock group, string id)
    {
        var file = group.Text(id, "");
        try
        {
            return PemKey.TryRead(File.ReadAllText(file)) ?? throw group.Fault(id, $"= {file} {PemKey.Rule}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw group.Fault(id, $"= {file} must be the PEM file of a key: {e.Message}");
        }
    }
}
