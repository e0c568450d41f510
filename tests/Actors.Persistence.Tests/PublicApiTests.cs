using PublicApiGenerator;

namespace Actors.Persistence.Tests;

public sealed class PublicApiTests
{
    [Fact]
    public void The_public_types_of_the_package_are_the_approved_ones()
    {
        var api = typeof(ReplicatedJournal).Assembly.GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false });
        Approved.Require("Actors.Persistence", api.ReplaceLineEndings("\n").TrimEnd().Split('\n'), "Programs that were written against a release must still compile and run.");
    }
}
