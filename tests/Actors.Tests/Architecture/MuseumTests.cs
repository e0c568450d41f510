using System.Diagnostics;
using Actors.Tests.Manual;

namespace Actors.Tests.Architecture;

/// <summary>A whole run of the museum takes long. This test notices at once when the source has moved away from a patch.</summary>
public sealed class MuseumTests
{
    [Fact]
    public void Every_patch_applies_to_the_source() => Assert.All(Directory.GetFiles(ManualPage.FileOf("tests/Museum"), "*.patch"), patch =>
    {
        using var git = Process.Start(new ProcessStartInfo("git", ["apply", "--check", patch]) { WorkingDirectory = ManualPage.FileOf("."), RedirectStandardError = true })!;
        var complaint = git.StandardError.ReadToEnd();
        git.WaitForExit();
        Assert.True(git.ExitCode == 0, $"{Path.GetFileName(patch)}: {complaint}");
    });
}
