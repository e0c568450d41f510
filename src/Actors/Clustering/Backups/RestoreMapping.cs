using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Decides which parts of a backup are restored, and under which names. The program may have changed since the backup.</summary>
/// <param name="exists">True when the cluster has the group or keyspace of a part.</param>
internal sealed class RestoreMapping(
    Manifest manifest, RestoreOptions options, ChunkReader chunks, IDefinitionReader? program, Func<SavedPart, bool> exists)
{
    public List<(SavedPart Part, string Name)> Parts { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>True when each sender and target of messages returns to the same moment under the same name, or is gone.</summary>
    public bool IsWhole { get; private set; } = manifest.IsWhole && options is { Selection.Scope: BackupScope.All, Map.Count: 0 };

    /// <summary>The end of a refusal of one part.</summary>
    /// <param name="isSetting">True for <c>actors.restore-from</c>.</param>
    public static string AdviceFor(SavedPart part, bool isSetting) => isSetting
        ? $"leave it out with actors.restore-skip = [{part.Name}], or rename it with actors.restore-map {{ \"{part.Name}\" = NAME }}"
        : $"leave it out with --skip {part.Name}, or rename it with --map {part.Name}=NAME";

    public async Task DecideAsync()
    {
        if (options.Skip.Concat(options.Map.Keys).Except(manifest.Parts.Select(part => part.Name)).FirstOrDefault() is { } unknown)
            throw Refused($"backup {manifest.Id} has no group or keyspace '{unknown}' to skip or map: correct or remove that name");
        foreach (var part in manifest.PartsOf(options.Selection))
        {
            if (await WhyLeftOutAsync(part).ConfigureAwait(false) is { } reason)
            {
                Warnings.Add($"{BackupSelection.Of(part.Name, part.IsKeyspace)} is not restored, because {reason}");
                IsWhole &= !exists(part);
                continue;
            }

            if (options.Map.ContainsKey(part.Name) && await IsOfProjectionAsync(part).ConfigureAwait(false))
                throw Refused($"'{part.Name}' cannot be mapped, because a renamed projection reads the journal again: remove that name");
            Parts.Add((part, NameOf(part)));
        }

        if (Parts.CountBy(each => each.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw Refused($"two parts of backup {manifest.Id} would be restored as '{twice}': skip or map one of them");
    }

    private string NameOf(SavedPart part) =>
        options.As is null ? options.Map.GetValueOrDefault(part.Name, part.Name) : options.As + part.Name[options.Selection.Name.Length..];

    private async Task<string?> WhyLeftOutAsync(SavedPart part)
    {
        if (options.Skip.Contains(part.Name))
            return "it is skipped";
        if (NameOf(part) != part.Name || exists(part))
            return null;
        if (ReservedGroups.Contains(new GroupId(part.Name)))
            return "the cluster lacks its broadcast group";
        var canBeServed = program is null || program.AddsLater(part.Name) || program.NameOf(part.StateMachine) is not null;
        if (canBeServed || options.Selection.Scope is not BackupScope.All)
            return null;
        return await IsOfProjectionAsync(part).ConfigureAwait(false) ? "the program no longer has its projection" : null;
    }

    // No manifest says what a projection is, but the last key of its state does.
    private async Task<bool> IsOfProjectionAsync(SavedPart part)
    {
        if (part.IsKeyspace || program is null)
            return false;
        byte[] lastKey = [];
        await chunks.ReadAsync(part.Chunks.TakeLast(1), pairs =>
        {
            lastKey = pairs is [.., var last] ? last.Key[1..] : [];
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return program.IsOfProjection(part.Name, part.StateMachine, lastKey);
    }
}
