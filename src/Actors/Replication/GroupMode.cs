using Actors.Wire;

namespace Actors.Replication;

/// <summary>The settings of a group that can change while it runs; see <see cref="Clustering.IClusterAdmin.ChangeAsync"/>.</summary>
/// <param name="Protocol">See <see cref="GroupSettings.Protocol"/>.</param>
/// <param name="Commit">See <see cref="GroupSettings.Commit"/>.</param>
/// <param name="Authority">See <see cref="GroupSettings.Authority"/>.</param>
/// <param name="Reads">See <see cref="GroupSettings.Reads"/>.</param>
public sealed record GroupMode(Protocol Protocol, CommitRule Commit, ViewAuthority Authority, ReadGuard Reads)
{
    /// <summary>The four settings as in HOCON.</summary>
    public override string ToString() => $"protocol = {Word(Protocol)}, commit = {Word(Commit)}, authority = {Word(Authority)}, reads = {Word(Reads)}";

    /// <summary>The value of a setting as in HOCON.</summary>
    internal static string Word(Enum value) => value is Protocol.PrimaryBackup ? "primary-backup" : value.ToString().ToLowerInvariant();

    internal static GroupMode Of(GroupSettings settings) => new(settings.Protocol, settings.Commit, settings.Authority, settings.Reads);

    internal GroupSettings ApplyTo(GroupSettings settings) => settings with { Protocol = Protocol, Commit = Commit, Authority = Authority, Reads = Reads };

    internal void Write(ByteWriter writer) => new ModeChange(Protocol, Commit, Authority, Reads).Write(writer);

    internal static GroupMode Read(ref ByteReader reader)
        => ModeChange.Read(ref reader) is ({ } protocol, { } commit, { } authority, { } reads) ? new(protocol, commit, authority, reads) : throw new MalformedException("a group's mode lacks a setting");
}

/// <summary>A change of a group's <see cref="GroupMode"/>. A setting that is null stays as it is, unless the others need another value.</summary>
/// <param name="Protocol">The new protocol.</param>
/// <param name="Commit">The new commit rule. By default it becomes <c>all</c> under the directory.</param>
/// <param name="Authority">The new authority. By default a chain uses the directory, and a chain that becomes primary-backup decides itself.</param>
/// <param name="Reads">The new guard of reads. By default it becomes <c>barrier</c> when the new mode lacks the present guard.</param>
public sealed record ModeChange(Protocol? Protocol = null, CommitRule? Commit = null, ViewAuthority? Authority = null, ReadGuard? Reads = null)
{
    private const byte Unchanged = byte.MaxValue;

    /// <summary>The mode of a group with <paramref name="present"/> settings after this change. It may be illegal.</summary>
    internal GroupMode After(GroupSettings present)
    {
        var protocol = Protocol ?? present.Protocol;
        var authority = Authority ?? (protocol is Replication.Protocol.Chain ? ViewAuthority.Directory : protocol == present.Protocol ? present.Authority : ViewAuthority.Self);
        var mode = new GroupMode(protocol, Commit ?? (authority is ViewAuthority.Directory ? CommitRule.All : present.Commit), authority, Reads ?? present.Reads);
        return Reads is null && mode.ApplyTo(present).Conflict is ("reads", _) ? mode with { Reads = ReadGuard.Barrier } : mode;
    }

    internal void Write(ByteWriter writer)
    {
        writer.Byte((byte?)Protocol ?? Unchanged);
        writer.Byte((byte?)Commit ?? Unchanged);
        writer.Byte((byte?)Authority ?? Unchanged);
        writer.Byte((byte?)Reads ?? Unchanged);
    }

    internal static ModeChange Read(ref ByteReader reader)
        => new(Known<Protocol>(reader.Byte()), Known<CommitRule>(reader.Byte()), Known<ViewAuthority>(reader.Byte()), Known<ReadGuard>(reader.Byte()));

    private static T? Known<T>(byte value) where T : struct, Enum
        => value == Unchanged ? null : Enum.IsDefined(typeof(T), value) ? (T)(object)value : throw new MalformedException($"{value} is no {typeof(T).Name}");
}
