using System.CommandLine;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Backups;

/// <summary>A target that a command has opened on its own machine.</summary>
/// <param name="Target">The files.</param>
/// <param name="Keys">The present key, and then the old ones. None for no encryption.</param>
internal sealed record LocalTarget(IBackupTarget Target, params IReadOnlyList<(string Name, byte[] Key)> Keys) : IDisposable
{
    public byte[]? Key => Keys is [var present, ..] ? present.Key : null;

    public BackupRepository Repository => new(Target, BackupKeys.CiphersOf(Keys), TimeProvider.System);

    public TargetLoan LoanFor(NewRun order) => new(Target.Name, Key)
    {
        OldKeys = order.Kind is "restore" && Keys.Count > 1 ? [.. Keys.Skip(1).Select(old => old.Key)] : null,
    };

    public void Dispose() => (Target as IDisposable)?.Dispose();
}

/// <summary>The options that belong to the address of a target.</summary>
internal sealed class TargetOptions
{
    public const string Description = "A folder on this machine, or s3://BUCKET/FOLDER [default: the node's actors.backup.to]";

    public Option<string?> KeyFile { get; } =
        new("--key-file") { Description = "A file with at least 32 random bytes that encrypt the backups", HelpName = "FILE" };

    public Option<string?> Endpoint { get; } = new("--endpoint") { Description = "Another S3 server than Amazon's", HelpName = "URL" };

    /// <summary>Opens the target that the option or argument <paramref name="name"/> names. Null when it is not given.</summary>
    public LocalTarget? Open(ParseResult parsed, string name)
    {
        var (address, keyFile, endpoint) = (parsed.GetValue<string?>(name), parsed.GetValue(KeyFile), parsed.GetValue(Endpoint));
        if (address is null)
            return (keyFile ?? endpoint) is null ? null : throw Wrong($"--key-file and --endpoint need {name}: a node uses its settings");
        if (address is "" or ['-', ..])
            throw Wrong($"{name} must be a folder or s3://BUCKET/FOLDER");
        if (!BackupTargets.IsUrl(address) && endpoint is not null)
            throw Wrong($"--endpoint is only for s3://, but {name} is a folder");
        try
        {
            var keys = keyFile is null ? [] : BackupKeys.ReadWithOld(keyFile);
            return new LocalTarget(BackupTargets.Open(UserPath.Folder(address), endpoint), keys);
        }
        catch (Exception e) when (e is ArgumentException or IOException)
        {
            throw Wrong(e.Message);
        }
    }

    private static CommandException Wrong(string line) => new(ExitCode.Usage, line);
}
