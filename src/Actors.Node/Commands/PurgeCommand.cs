using System.CommandLine;
using Actors.Clustering;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary><c>actors purge</c>: every member of every group removes deleted data from its files.</summary>
internal static class PurgeCommand
{
    private const string Description =
        "Removes deleted data from the files of all members. Fails unless no copy is left, and names each one";

    public static Command Create(Terminal terminal) => ClientCommand.Create(terminal, "purge", Description, [], async context =>
    {
        var purge = (await context.Client.RequireAsync(HttpMethod.Post, "/v1/purge")).As<PurgeDocument>();
        await terminal.Text.WriteLineAsync($"deleted data is purged from the files of {string.Join(", ", purge.Nodes)}");
        foreach (var line in purge.Remains)
            await terminal.Text.WriteLineAsync($"not purged: {line}");
        return purge.Remains.Count == 0
            ? ExitCode.Ok
            : throw new CommandException(ExitCode.Negative, "copies of erased data may be left: purge again when they are gone");
    }, hasGroup: false, timeoutSeconds: ClusterAdmin.CopyLimit.TotalSeconds + 60);
}
