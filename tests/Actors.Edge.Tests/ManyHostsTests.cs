namespace Actors.Edge.Tests;

public sealed class ManyHostsTests : IDisposable
{
    private static readonly string[] Urls = [.. Enumerable.Range(0, 100).Select(i => $"http://t{i}.shop.test/a?b")];

    private readonly TestNetwork _network = new("""hosts = [site.test, "*.shop.test"]""");

    public ManyHostsTests() => _network.Origin = (asked, answer) =>
        answer.Content = new StringContent($"{_network.Content} {asked.Header("X-Forwarded-Host")}");

    public void Dispose() => _network.Dispose();

    [Theory]
    [InlineData("/a")]
    [InlineData("/*")]
    public void Each_host_keeps_its_own_copy_until_an_invalidation_removes_all(string target)
    {
        AssertAll("old");
        AssertAll("old");
        Assert.Equal(Urls.Length, _network.Asked.Count);

        _network.Content = "new";
        _network.Change(control => control.InvalidateAsync("any.shop.test", [target]));

        AssertAll("new");
    }

    private void AssertAll(string content) =>
        Assert.All(Urls, url => Assert.Equal($"{content} {new Uri(url).Host}", _network.Get("e1", url)));
}
