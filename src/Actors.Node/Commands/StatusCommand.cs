using System.CommandLine;
using System.CommandLine.Parsing;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Node.Backups;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors status [--json]</c>.</summary>
internal static class StatusCommand
{
    public static Command Create(Terminal terminal)
    {
        var json = new Option<bool>("--json") { Description = "Prints the JSON document of /v1/status" };
        return ClientCommand.Create(terminal, "status", "Prints the nodes and groups of the cluster", [json], async context =>
        {
            var isForOne = context.Parsed.GetResult("--group") is OptionResult { Implicit: false };
            var path = isForOne ? $"/v1/status?group={Uri.EscapeDataString(context.Group)}" : "/v1/status";
            var answer = await MajoritySearch.StatusAsync(context.Client, path);
            if (context.Parsed.GetValue(json))
            {
                await terminal.Text.WriteLineAsync(answer.Text);
                return ExitCode.Ok;
            }

            var status = answer.As<StatusDocument>();
            if (isForOne)
                status = status with { Groups = [.. status.Groups.Select(group => group with { Keyspace = null })] };      // a shard that is asked for by name is shown like any group
            terminal.Print(StatusTable.Lines(status));
            terminal.Print(status.Groups.SelectMany(Losses).Concat(HalfStored(status.Groups)));
            foreach (var node in status.Nodes.Where(node => node.CertificateUntil - TimeProvider.System.GetUtcNow() < NodeIdentity.ReportedBefore))
                await terminal.Text.WriteLineAsync($"the certificate of {node.Name} expires on {node.CertificateUntil:yyyy-MM-dd HH:mm} UTC");
            foreach (var node in status.Nodes.Where(node => node is { Reachable: true, Detours: not null }))
                await terminal.Text.WriteLineAsync($"{node.Name} sends its messages by Akka.Remote, which is slower, to {node.Detours}");
            var application = isForOne ? ApplicationDocument.Empty : await ApplicationAsync(context);
            foreach (var line in ApplicationLines.Members(application).Concat(ApplicationLines.Processes(application)))
                await terminal.Error.WriteLineAsync(line);
            foreach (var line in Disks(status).Concat(status.Warnings ?? []).Concat(status.Transfers?.Select(each => each.Line) ?? []))
                await terminal.Error.WriteLineAsync(line);
            foreach (var line in Versions(status).Concat(status.LevelWaits ?? []).Concat(status.RunOnce?.Select(each => each.Line) ?? []))
                await terminal.Error.WriteLineAsync(line);
            foreach (var line in Verdict(status).Concat(BacklogEntry.Lines(status)).Concat(BackupLines.Status(status.Backup)))
                await terminal.Error.WriteLineAsync(line);      // scripts read the table
            foreach (var group in status.Broadcast ?? [])
                await terminal.Error.WriteLineAsync(group.Line());
            foreach (var projection in status.Projections ?? [])
                await terminal.Error.WriteLineAsync(EscapedText.Escape(projection.Line()));
            foreach (var line in (application.Imports ?? []).SelectMany(import => import.Lines))
                await terminal.Error.WriteLineAsync(EscapedText.Escape(line));
            return ExitCode.Ok;
        });
    }

    // The status is shown also when this request is refused.
    private static async Task<ApplicationDocument> ApplicationAsync(ClientContext context)
    {
        var answer = await context.Client.SendAsync("/v1/application", uri => new HttpRequestMessage(HttpMethod.Get, uri));
        return answer.IsOk ? answer.As<ApplicationDocument>() : ApplicationDocument.Empty;
    }

    private static IEnumerable<string> Disks(StatusDocument status)
    {
        foreach (var node in status.Nodes)
        {
            List<string> facts = [];
            if (node is { FreeBytes: { } free, VolumeBytes: { } total })
                facts.Add($"{Sizes.Size(free)} of {Sizes.Size(total)} free");
            if (node.SyncMilliseconds is { } sync)
                facts.Add(DiskAdvice.SyncOf(sync));
            if (facts.Count > 0)
                yield return $"{node.Name}: {string.Join(", ", facts)}";
        }
    }

    private static IEnumerable<string> Versions(StatusDocument status) =>
        from node in status.Nodes
        where node.LibraryVersion is not null
        let application = node.ApplicationVersion ?? "unknown"
        group node.Name by $"library {node.LibraryVersion}, application {application}" into same
        select $"{string.Join(", ", same)}: {same.Key}";

    private static IEnumerable<string> Verdict(StatusDocument status)
    {
        if (status.Minority is { } minority)
            yield return minority.Line;
        if (status.Weakest is (var group, >= 0 and var failures))
            yield return $"the weakest group, {group}, survives {failures} more {(failures == 1 ? "failure" : "failures")}";
        foreach (var trouble in status.Stuck ?? [])
            yield return trouble.Line;
        if (status.Minority is null && status.Stuck?.Count(trouble => trouble is { Kind: "no-quorum" or "lost", HasAllWrites: false }) > 1)
            yield return "'actors accept-loss --all' takes these groups in the right order";
        foreach (var retired in status.Retired ?? [])
            yield return $"{retired.Line} ({Sizes.Size(retired.Bytes)} of data)";
    }

    /// <summary>The groups of a journal have the name of its first one, with a number from 2 on.</summary>
    internal static IEnumerable<string> HalfStored(IReadOnlyList<GroupEntry> groups)
    {
        var plain = groups.Where(group => group is { KeyValue: false, Typed: false, Keyspace: null }).ToDictionary(group => group.Name);
        foreach (var first in plain.Values)
        {
            var others = Enumerable.Range(2, plain.Count).Select(number => plain.GetValueOrDefault($"{first.Name}-{number}"))
                .TakeWhile(group => group is not null).ToList();
            if (others.Count > 0 && others.Prepend(first).Any(group => group!.DataLoss.Count > 0))
                yield return $"journal {first.Name} may have half of a transaction from the lost time: check its entities";
        }
    }

    private static IEnumerable<string> Losses(GroupEntry group)
    {
        if (group.Lossy)
            yield return $"group {group.Name} is lossy (durability = memory): reads may be old, and acknowledged writes may be lost";
        foreach (var loss in group.DataLoss)
        {
            yield return $"group {group.Name} lost data: " + (group.Lossy
                ? $"a failover at {loss.Epoch}/{loss.Index} lost at least {loss.AtLeast} entries"
                : $"at {loss.Epoch}/{loss.Index} an operator let it continue from one replica");
        }
    }
}
