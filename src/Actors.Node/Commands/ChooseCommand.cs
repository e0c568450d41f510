using System.CommandLine;
using Actors.Clustering;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors nodes choose FOLDER</c>: an operator decides between two data folders of one node.</summary>
/// <remarks>It needs no settings and no running node, so it also serves an application that has its settings in code.</remarks>
internal static class ChooseCommand
{
    public static Command Create(Terminal terminal)
    {
        var folder = new Argument<string>("FOLDER") { Description = "The actors.data-directory of a stopped node on this machine" };
        var command = new Command("choose", "Chooses one of two data folders of a node, such as the original or its clone") { folder };
        command.SetAction(async parsed =>
        {
            var path = UserPath.Folder(parsed.GetValue(folder)!);
            var owner = DataFolder.ClusterMemberIn(path) ?? throw NoMember(path);
            using (var store = RocksDbStore.Open(path, owner, Random.Shared))
            {
                if (!FolderChoice.TryChoose(store))
                    throw NoMember(path);
            }

            await terminal.Error.WriteLineAsync(
                $"{path} is chosen for {owner.Node}: stop the process of the other folder for good, and start this one; "
                + "writes that the other folder has confirmed may be lost");
            return ExitCode.Ok;
        });
        return command;
    }

    private static CommandException NoMember(string path) =>
        new(ExitCode.Usage, $"{path} has no data of a node that has joined a cluster: name the node's actors.data-directory");
}
