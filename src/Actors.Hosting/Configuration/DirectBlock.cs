using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads the HOCON block <c>actors.direct</c>, of a node or of a client.</summary>
internal static class DirectBlock
{
    internal static readonly string[] Keys = ["enabled", "port", "public-port"];

    private const string Path = "actors.direct";

    public static DirectConnectionSettings Read(Config config)
    {
        if (!config.HasPath(Path))
            return new DirectConnectionSettings();
        var block = SettingsBlock.Of(config, Path, Keys);
        return new DirectConnectionSettings
        {
            Enabled = block.Switch("enabled", true),
            Port = block.Port("port"),
            PublicPort = block.Port("public-port"),
        };
    }
}
