namespace Actors.Wire;

/// <summary>The releases that this program talks to. Stored data has no such limit.</summary>
internal static class ReleaseVersions
{
    /// <summary>A node or client of an earlier release is refused.</summary>
    public static Version OldestPeer { get; } = new(0, 5, 0);

    /// <summary>It is not read from the assembly, because a build may give that any version.</summary>
    public static Version Own { get; } = new(0, 6, 0);

    /// <summary>Null at the end of the bytes, because <see cref="OldestPeer"/> and earlier releases send none.</summary>
    /// <exception cref="MalformedException">The text is no version.</exception>
    public static Version? ReadRelease(this ref ByteReader r) => r.Remaining == 0 || r.Text() is not [_, ..] text ? null
        : Version.TryParse(text, out var release) ? release
        : throw new MalformedException("a peer's release is no version");

    public static void WriteRelease(this ByteWriter w, Version? release) => w.Text(release?.ToString() ?? "");
}
