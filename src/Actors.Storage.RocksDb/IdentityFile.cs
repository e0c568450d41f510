using System.Globalization;
using Actors.Membership;

namespace Actors.Storage;

/// <summary>The file with the owner of a data folder: five lines of text. The last line is a checksum of the others.</summary>
internal static class IdentityFile
{
    private const string Title = "actors data folder, format ";

    /// <summary>
    /// The format of version 0.1.0. The number covers the layout of everything in the folder. Stored records in
    /// <c>src/Actors/Storage/README.md</c> says when a new number is needed.
    /// </summary>
    public const int FirstFormat = 3;

    /// <summary>In this format, groups may be above the first level. Version 0.1.0 does not know levels.</summary>
    public const int FormatWithLevels = 4;

    /// <summary>In this format, there is a write-ahead log beside the database.</summary>
    public const int FormatWithLog = 5;

    /// <summary>In this format, the files of the log end in <c>.wal</c>, and the log must have a note of its last segment.</summary>
    public const int FormatWithLast = 6;

    /// <summary>Format 4 with the id of the cluster. The folder gets its log and the next format at its next start.</summary>
    public const int FormatWithIdWithoutLog = 7;

    /// <summary>In this format, the folder may have the id of its cluster. Only the root begins groups then.</summary>
    public const int FormatWithId = 8;

    public const int NewestFormat = FormatWithId;

    public static byte[] Encode(StoreIdentity identity, Incarnation incarnation, int format) =>
        ChecksummedText.Encode($"{Title}{format}\ncluster {identity.Cluster}\nnode {identity.Node}\nincarnation {incarnation}\n");

    /// <exception cref="DataFolderException">Another version of the program wrote the folder in another format.</exception>
    /// <exception cref="StoreFailedException">The file is damaged.</exception>
    public static (StoreIdentity Identity, Incarnation Incarnation, int Format) Read(string path, string folder)
    {
        var text = File.ReadAllText(path);
        var lines = text.Split('\n');
        var format = Enumerable.Range(FirstFormat, NewestFormat - FirstFormat + 1).FirstOrDefault(format => lines[0] == $"{Title}{format}");
        if (lines[0].StartsWith(Title, StringComparison.Ordinal) && format == 0)
            throw new DataFolderException($"data folder {folder} has format {lines[0][Title.Length..]}, but this program reads formats {FirstFormat} to {NewestFormat}");
        if (ChecksummedText.Decode(text) is null)
            throw new StoreFailedException($"data folder {folder} is damaged: the checksum of {path} does not match its text");
        var identity = new StoreIdentity(Value(lines[1], "cluster "), new NodeId(Value(lines[2], "node ")));
        return (identity, new Incarnation(UInt128.Parse(Value(lines[3], "incarnation "), NumberStyles.HexNumber, CultureInfo.InvariantCulture)), format);
    }

    private static string Value(string line, string name) => line[name.Length..];
}
