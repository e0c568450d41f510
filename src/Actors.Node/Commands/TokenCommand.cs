using System.CommandLine;
using System.Security.Cryptography;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Hosting.Http.Platform;
using Actors.Node.Platform;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary><c>actors token new|list|revoke FILE</c>: edits the file with the named tokens. It talks to no node.</summary>
internal static class TokenCommand
{
    private const int SecretBytes = 24;

    public static Command Create(Terminal terminal) =>
        new("token", "Creates and revokes named tokens with rights") { New(terminal), List(terminal), Revoke() };

    private static Command New(Terminal terminal)
    {
        var (file, name) = (FileArgument(), new Argument<string>("NAME") { Description = "The name of the token, which the log shows" });
        var right = new Option<string>("--right") { Description = "What it may do. Each right includes those before it", Required = true };
        right.AcceptOnlyFromAmong("read", "write", "operate");
        var groups = new Option<string[]>("--group") { Description = "Only this group. May be repeated", HelpName = "NAME" };
        var keyspaces = new Option<string[]>("--keyspace")
        {
            Description = "Only this keyspace and its shards, which a command must name in full, such as orders.s1. May be repeated",
            HelpName = "NAME",
        };
        var command = new Command("new", "Prints a new token, and adds its hash to the file") { file, name, right, groups, keyspaces };
        command.SetAction(async parsed =>
        {
            var secret = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes));
            var scopes = parsed.GetValue(groups)!.Select(Scope.Group).Concat(parsed.GetValue(keyspaces)!.Select(Scope.Keyspace));
            var allowed = Enum.Parse<Right>(parsed.GetValue(right)!, ignoreCase: true);
            var token = new Token(parsed.GetValue(name)!, allowed, Token.HashOf(secret), [.. scopes]);
            if (token.Fault is { } fault)
                throw new CommandException(ExitCode.Usage, fault);
            var path = PathOf(parsed.GetValue(file)!);
            var lines = File.Exists(path) ? await File.ReadAllLinesAsync(path) : [];
            if (lines.Any(line => Names(line, token.Name)))
                throw new CommandException(ExitCode.Usage, $"{path} has a token '{token.Name}' already: revoke it, or choose another name");
            Replace(path, [.. lines, token.ToString()]);
            await terminal.Text.WriteLineAsync(secret);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var file = FileArgument();
        var command = new Command("list", "Prints the name, right and limits of each token") { file };
        command.SetAction(async parsed =>
        {
            var path = UserPath.File(PathOf(parsed.GetValue(file)!));
            var text = await File.ReadAllTextAsync(path);
            foreach (var token in TokenStore.Parse(text, path, fault => throw new CommandException(ExitCode.Usage, fault)))
                await terminal.Text.WriteLineAsync(string.Join(' ', [token.Name, Token.Word(token.Right), .. token.Scopes]));
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Revoke()
    {
        var (file, name) = (FileArgument(), new Argument<string>("NAME") { Description = "The name of the token" });
        var command = new Command("revoke", "Removes a token. A node refuses it a second after its file has changed") { file, name };
        command.SetAction(parsed =>
        {
            var (path, revoked) = (UserPath.File(PathOf(parsed.GetValue(file)!)), parsed.GetValue(name)!);
            var lines = File.ReadAllLines(path).ToList();
            if (lines.RemoveAll(line => Names(line, revoked)) == 0)
                throw new CommandException(ExitCode.Negative, $"{path} has no token '{revoked}'");
            Replace(path, lines);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Argument<string> FileArgument() =>
        new("FILE") { Description = $"The file of actors.http.tokens, or the TLS folder for its file '{HttpAccess.TokensName}'" };

    private static string PathOf(string given) => Directory.Exists(given) ? Path.Combine(given, HttpAccess.TokensName) : given;

    private static bool Names(string line, string name) =>
        line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).FirstOrDefault() == name;

    /// <summary>Replaces the file in one step, so that a node never reads a line without its limits.</summary>
    private static void Replace(string path, IEnumerable<string> lines)
    {
        var file = new FileInfo(path);
        var target = file.LinkTarget is null ? path : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
        try
        {
            File.WriteAllLines(target + ".new", lines);
            using (var written = File.OpenWrite(target + ".new"))
                Durable.Sync(written);
            if (File.Exists(target))
                FileRights.Copy(target, target + ".new");
            SharedFile.MoveOver(target + ".new", target);
            Durable.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(target))!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Usage, $"{path} cannot be written: {e.Message}");
        }
    }
}
