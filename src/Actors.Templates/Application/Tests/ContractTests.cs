using Actors;
using Actors.TestKit;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace AppNamespace.Tests;

public sealed class ContractTests
{
    // A cluster refuses a release that would misread its stored JSON. This test says so before the deployment.
    [Fact]
    public async Task The_types_still_read_all_that_earlier_releases_have_stored()
    {
        await using var app = new WebApplicationFactory<Cart>()
            .WithWebHostBuilder(host => host.ConfigureServices(services => services.AddTestNode()));

        ContractFile.Verify(app.Services, "contracts.txt");
    }
}
