using System.Runtime.Versioning;
using Actors.Hosting;

namespace Actors.Cluster.Tests;

[UnsupportedOSPlatform("windows")]
public sealed class FolderTargetTests : IDisposable
{
    private readonly Scratch _folder = new();
    private readonly FolderTarget _target;

    public FolderTargetTests() => _target = new FolderTarget(_folder.File("backups/"));

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task It_keeps_files_that_only_the_owner_can_read()
    {
        await Targets.RequireContractAsync(_target);

        Needs.Unix("for modes of files");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Assert.Single(Files())));
    }

    [Fact]
    public async Task Unfinished_files_are_hidden_and_the_old_ones_are_removed()
    {
        await WriteAsync();
        var (old, young) = (_folder.File("backups/a/.unfinished-1"), _folder.File("backups/a/.unfinished-2"));
        await Task.WhenAll(File.WriteAllTextAsync(old, ""), File.WriteAllTextAsync(young, ""));
        File.SetLastWriteTimeUtc(old, DateTime.UtcNow.AddHours(-2));

        Assert.Equal(["b"], await _target.ListAsync("a", default));
        Assert.Equal((false, true), (File.Exists(old), File.Exists(young)));
    }

    [Fact]
    public async Task A_mistyped_folder_is_not_created()
    {
        await Targets.FailsAsync("the folder does not exist", _target.ListAsync("", default));
        await Targets.AllFailAsync("mistyped does not exist", new FolderTarget(_folder.File("mistyped/backups")));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));

        await File.WriteAllTextAsync(_target.Name, "");
        await Targets.AllFailAsync("this is a file", _target);
    }

    [Fact]
    public async Task A_folder_that_vanishes_or_comes_back_empty_fails_the_running_backup()
    {
        await WriteAsync();
        Directory.Delete(_target.Name, recursive: true);
        await Targets.AllFailAsync("the folder has vanished", _target);

        Directory.CreateDirectory(_target.Name);
        await Targets.FailsAsync("the earlier files have vanished", WriteAsync());
        await WriteAsync();
    }

    [SkippableFact, Gate]
    public async Task A_full_disk_keeps_the_old_file_and_nothing_else()
    {
        Needs.RootAndMounts();
        await WriteAsync();
        using var disk = new SmallDisk(megabytes: 1);
        disk.Mount(_target.Name);

        await Targets.FailsAsync("the disk is full", WriteAsync(2 << 20));

        Assert.Equal(1, new FileInfo(Assert.Single(Files())).Length);
    }

    private Task WriteAsync(int bytes = 1) => _target.WriteAsync("a/b", new byte[bytes], default);

    private string[] Files() => Directory.GetFiles(_target.Name, "*", SearchOption.AllDirectories);
}
