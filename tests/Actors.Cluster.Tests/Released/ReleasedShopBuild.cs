namespace Actors.Cluster.Tests;

/// <summary>The unchanged code of the archived shop, compiled against the current libraries.</summary>
public sealed class ReleasedShopBuild : IAsyncLifetime, IDisposable
{
    private readonly Scratch _scratch = new();

    public IReadOnlyList<string> CommandLine => [NodeProgram.DotNet, "exec", _scratch.File("bin/Shop.dll"), "--contentRoot", Output];

    private string Output => _scratch.File("bin");

    public async Task InitializeAsync()
    {
        // The sample bank needs the same libraries as the shop.
        var libraries = Path.Combine(SourceTree.Root, "docs/samples/Actors.Bank/bin", SourceTree.Configuration, "net10.0");
        var folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Fourth, _scratch);
        string[] build =
        [
            NodeProgram.DotNet, "build", "shop", "--configuration", "Release", "--output", Output, "--disable-build-servers",
            "-p:RunAnalyzers=false", $"-p:Libraries={libraries}",
        ];
        await NodeProgram.RunAsync(build, folder).SucceedsAsync();

        File.Copy(Path.Combine(libraries, "Actors.Bank.deps.json"), Path.Combine(Output, "Shop.deps.json"));
        foreach (var file in Directory.EnumerateFiles(libraries, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(Output, Path.GetRelativePath(libraries, file)));
            copy.Directory!.Create();
            if (!copy.Exists)
                File.Copy(file, copy.FullName);
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();
}
