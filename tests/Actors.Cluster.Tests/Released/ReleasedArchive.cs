using System.Formats.Tar;
using System.IO.Compression;

namespace Actors.Cluster.Tests;

/// <summary>The archives with data of earlier versions.</summary>
internal static class ReleasedArchive
{
    /// <summary>The archive with keyspaces, an edge and a journal.</summary>
    public const string Second = $"data-{ReleasedCommit.Second}.tar.gz";

    /// <summary>The archive with a root, backups of a cluster, and both samples.</summary>
    public const string Third = $"data-{ReleasedCommit.Third}.tar.gz";

    /// <summary>The archive with an edge that has rules, and with an application from the template.</summary>
    public const string Fourth = $"data-{ReleasedCommit.Fourth}.tar.gz";

    /// <summary>The archive with increments, an application with entities, and a journal that was imported from SQL.</summary>
    public const string Fifth = $"data-{ReleasedCommit.Fifth}.tar.gz";

    /// <summary>The archive with entities, their backlog and their receipts, and with the backups of two timelines.</summary>
    public const string Sixth = $"data-{ReleasedCommit.Sixth}.tar.gz";

    /// <summary>The archive with contracts, contexts, erased entities and regions. It was written on .NET 10.</summary>
    public const string Seventh = $"data-{ReleasedCommit.Seventh}.tar.gz";

    /// <summary>The archive with an effect that an actor has claimed, names from a base type, and remembered entities.</summary>
    public const string Desk = $"desk-{ReleasedCommit.Seventh}.tar.gz";

    /// <summary>The archive with indexes, open transactions and an open erasure.</summary>
    public const string Eighth = "data-0.6.0.tar.gz";

    public const string Folder = "tests/Actors.Cluster.Tests/Released";

    /// <summary>Unpacks an archive and returns its one folder.</summary>
    public static async Task<string> UnpackAsync(string archive, Scratch scratch)
    {
        await using var file = File.OpenRead(ManualPage.FileOf($"{Folder}/{archive}"));
        await using var unpacked = new GZipStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(unpacked, scratch.Path, overwriteFiles: false);
        return Directory.EnumerateDirectories(scratch.Path).Single();
    }
}
