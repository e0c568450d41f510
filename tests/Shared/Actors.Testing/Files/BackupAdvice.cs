using Actors.Backups;

namespace Actors.Testing;

/// <summary>For the tests that cannot see the library's internals.</summary>
public static class BackupAdvice
{
    /// <summary>What a check of the backups says of the target's versions; usually null.</summary>
    public static Task<string?> OnVersionsAsync(IBackupTarget target) =>
        new BackupRepository(target).Target.WhyDeletedFilesStayAsync(CancellationToken.None);
}
