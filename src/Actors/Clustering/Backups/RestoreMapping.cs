using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Decides which parts of a backup are restored, and under which names. The program may have changed since the backup.</summary>
/// <param name="exists">True when the cluster has a group or keyspace of this name that is not retired.</param>
internal sealed class RestoreMapping(
    Chain chain, RestoreOptions options, LayerReader reader, IDefinitionReader? program, Func<string, bool> exists)
{
    private readonly Manifest _manifest = chain.Point;

    public List<(SavedPart Part, string Name)> Parts { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>True when each sender and target of messages returns to the same moment under the same name, or is gone.</summary>
    public bool IsWhole { get; private set; } = chain.Point.IsWhole && options is { Selection.Scope: BackupScope.All, Map.Count: 0 };

    /// <summary>The end of a refusal of one part.</summary>
    /// <param name="isSetting">True for <c>actors.restore-from</c>.</param>
    public static string AdviceFor(SavedPart part, bool isSetting) => isSetting
        ? $"leave it out with actors.restore-skip = [{part.Name}], or rename it with actors.restore-map {{ \"{part.Name}\" = NAME }}"
        : $"leave it out with --skip {part.Name}, or rename it with --map {part.Name}=NAME";

    public async Task DecideAsync()
    {
        var retired = options.Selection.Scope is BackupScope.All ? _manifest.Retired ?? [] : [];
        var named = options.Skip.Except(retired).Concat(options.Map.Keys);
        if (named.Except(_manifest.Parts.Select(part => part.Name)).FirstOrDefault() is { } unknown)
            throw Refused($"backup {_manifest.Id} has no group or keyspace '{unknown}' to skip or map: correct or remove that name");
        foreach (var name in retired.Where(name => exists(name) || IsProjection(name)))
            RequireSkipped(name);
        foreach (var part in _manifest.PartsOf(options.Selection))
        {
            if (await WhyLeftOutAsync(part).ConfigureAwait(false) is { } reason)
            {
                Warnings.Add($"{BackupSelection.Of(part.Name, part.IsKeyspace)} is not restored, because {reason}");
                IsWhole &= !exists(part.Name);
                continue;
            }

            if (options.Map.TryGetValue(part.Name, out var present) && IsProjection(present))
                throw Refused($"'{part.Name}' cannot be mapped, because a renamed projection reads the journal again: remove that name");
            Parts.Add((part, NameOf(part)));
        }

        if (Parts.CountBy(each => each.Name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw Refused($"two parts of backup {_manifest.Id} would be restored as '{twice}': skip or map one of them");
    }

    // After a rollback, the program has a group again that the backup's release had removed.
    private void RequireSkipped(string retired)
    {
        if (!options.Skip.Contains(retired))
        {
            throw Refused($"backup {_manifest.Id} lacks '{retired}', which was retired then: name an earlier backup, "
                + "or let it begin empty with --skip or actors.restore-skip");
        }

        IsWhole = false;
    }

    private bool IsProjection(string name) => program?.AddsLater(name) is true;

    private string NameOf(SavedPart part) =>
        options.As is null ? options.Map.GetValueOrDefault(part.Name, part.Name) : options.As + part.Name[options.Selection.Name.Length..];

    private async Task<string?> WhyLeftOutAsync(SavedPart part)
    {
        if (options.Skip.Contains(part.Name))
            return "it is skipped";
        if (NameOf(part) != part.Name || exists(part.Name))
            return null;
        if (ReservedGroups.Contains(new GroupId(part.Name)))
            return "the cluster lacks its broadcast group";
        if (options.Selection.Scope is not BackupScope.All || part.IsCreated || IsProjection(part.Name))
            return null;

        // A group that the application adds itself may have more data than its projection has written.
        if ((program?.NameOf(part.StateMachine) ?? program?.NameForCopyOf(part.StateMachine)) is not null)
            return null;
        return await IsOfProjectionAsync(part).ConfigureAwait(false) ? "the program no longer has its projection" : null;
    }

    // No manifest says what a projection is, but the last key of its state does.
    private async Task<bool> IsOfProjectionAsync(SavedPart part)
    {
        if (part.IsKeyspace || program is null)
            return false;
        byte[] lastKey = [];
        var layers = chain.LayersOf(part);
        if (layers is [var only])
            layers[0] = only with { Part = part with { Chunks = [.. part.Chunks.TakeLast(1)] } };
        await reader.ReadAsync(layers, null, pairs =>
        {
            lastKey = pairs is [.., var last] ? last.Key[1..] : lastKey;
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return program.IsOfProjection(part.Name, part.StateMachine, lastKey);
    }
}
