using Actors.Hosting.Configuration.Hocon;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads HOCON and JSON files, with the files that they include.</summary>
public static class ConfigFile
{
    /// <summary>Reads the file at <paramref name="path"/>. A line <c>include "other.conf"</c> includes another file from the same folder.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static Config Load(string path) => Read(path, _ => { });

    /// <summary>As <see cref="Load"/>. Also reports what is allowed but may be a mistake.</summary>
    /// <param name="path">The file.</param>
    /// <param name="notice">Gets one line for each included file that does not exist.</param>
    /// <exception cref="ConfigurationException">
    /// A file does not exist, cannot be read or has an error. The message is one line that begins with the file and, if known, the line number:
    /// <c>config/n1.conf:7: '{' is never closed</c>.
    /// </exception>
    public static Config Read(string path, Action<string> notice) => Resolve(Parse(path, notice));

    internal static BlockNode Parse(string path, Action<string> notice)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        ArgumentNullException.ThrowIfNull(notice);
        if (!Path.Exists(path))
            throw new ConfigurationException($"{path}: no such file");
        return new HoconFiles(notice).Read(path);
    }

    internal static Config Resolve(BlockNode root) => AkkaTree.Of(HoconResolver.Resolve(root, Environment.GetEnvironmentVariable));
}
