namespace Actors.Edge.Tests;

// The renewal windows of ARI, RFC 9773.
public sealed partial class CertificateOrderTests
{
    private const int Hour = 3_600;

    private IEnumerable<int> MinutesBetweenWindowRequests =>
        _authority.WindowRequests.Zip(_authority.WindowRequests.Skip(1), (first, next) => (int)(next - first).TotalMinutes);

    [Theory, Gate]
    [InlineData(30)]
    [InlineData(70)]
    public async Task A_certificate_is_replaced_in_its_window_whose_time_is_stored_once(int day)
    {
        SuggestDay(day);
        await RunAsync();
        var (first, stored) = (_authority.Orders[0], Record);
        _orders = Start("a");
        await RunAsync((day * 24) - 1, Hour);
        Assert.Equal(stored, Record);
        await RunAsync(26 * 60, seconds: 60);

        Assert.InRange(_authority.Orders[1].At, first.At.AddDays(day), first.At.AddDays(day + 1));
        Assert.Equal([null, first.CertificateId], _authority.Orders.Select(order => order.Replaces));
        Assert.Equal(_authority.Orders[1].Pem, Record.Issued!.Chain);
    }

    [Fact]
    public async Task A_window_that_moves_into_the_past_renews_at_the_next_request()
    {
        SuggestDay(60);
        await RunAsync();
        _authority.Window = order => order.Replaces is null ? DayOf(order, -1) : DayOf(order, 60);
        await RunAsync((6 * 60) + 10, seconds: 60);
        Assert.Equal(2, _authority.Orders.Count);
        Assert.Equal(_authority.Orders[1].Pem, Record.Issued!.Chain);
    }

    [Fact]
    public async Task An_authority_that_wants_each_certificate_replaced_at_once_gets_one_order_an_hour()
    {
        SuggestDay(-1);
        await RunAsync(3 * 360, seconds: 10);
        Assert.Equal(4, _authority.Orders.Count);
    }

    [Fact]
    public async Task A_window_after_the_expiry_leaves_a_tenth_of_the_time()
    {
        SuggestDay(100);
        await RunAsync();
        Assert.Equal(TimeSpan.FromDays(9), Record.Issued!.Until - Record.Issued.RenewAt);
    }

    [Theory, Gate]
    [InlineData(null, 360)]
    [InlineData(1, 1)]
    [InlineData(2 * Hour, 120)]
    [InlineData(100 * Hour, 1_440)]
    public async Task The_next_request_for_a_window_obeys_Retry_After_between_a_minute_and_a_day(int? seconds, int minutes)
    {
        SuggestDay(60);
        _authority.WindowPause = seconds * TimeSpan.FromSeconds(1);
        await RunAsync(20 + (6 * minutes), seconds: 20);
        Assert.Equal([minutes], MinutesBetweenWindowRequests.Distinct());
    }

    [Theory, Gate]
    [InlineData(503, "", new[] { 1, 2, 4, 8, 16, 32, 64, 128, 256, 360, 360 })]
    [InlineData(404, "{}", new[] { 360, 360, 360 })]
    [InlineData(200, "{}", new[] { 360, 360, 360 })]
    [InlineData(200, """{"suggestedWindow":{"start":"soon","end":null}}""", new[] { 360, 360, 360 })]
    [InlineData(200, """{"suggestedWindow":{"start":"2030-01-02T00:00:00Z","end":"2030-01-02T00:00:00Z"}}""", new[] { 360, 360, 360 })]
    public async Task Without_a_usable_window_the_renewal_stays_and_requests_pause(int status, string body, int[] minutes)
    {
        SuggestDay(30);
        _authority.Disturb = kind => kind == "window"
            ? Task.FromResult(new HttpResponseMessage((System.Net.HttpStatusCode)status) { Content = new StringContent(body) })
            : null;
        await RunAsync(22 * 60, seconds: 60);

        Assert.Equal(minutes, MinutesBetweenWindowRequests);
        Assert.Equal((60, null), ((Record.Issued!.RenewAt - _authority.Orders[0].At).Days, Record.Error));
    }

    [Fact]
    public async Task An_authority_that_begins_to_suggest_windows_is_followed()
    {
        await RunAsync();
        SuggestDay(30);
        await RunAsync(7, Hour);
        Assert.Equal(30, (Record.Issued!.RenewAt - _authority.Orders[0].At).Days);
    }

    [Fact]
    public async Task A_certificate_that_a_lost_order_has_claimed_is_renewed_by_a_plain_order()
    {
        SuggestDay(60);
        await RunAsync();
        _clock.Now = Record.Issued!.RenewAt;
        _authority.Disturb = kind => kind == "new" && _authority.Orders.Count == 2 ? throw new HttpRequestException("reset") : null;
        await RunAsync(140);

        Assert.Equal([null, _authority.Orders[0].CertificateId, null], _authority.Orders.Select(order => order.Replaces));
        Assert.Equal(_authority.Orders[2].Pem, Record.Issued!.Chain);
    }

    [Fact]
    public async Task A_new_account_does_not_claim_the_certificate_of_the_earlier_one()
    {
        SuggestDay(60);
        await RunAsync();
        _orders = Start("ba");
        await RunAsync();
        Assert.Equal([null, null], _authority.Orders.Select(order => order.Replaces));
    }

    private static (DateTimeOffset, DateTimeOffset) DayOf(TestAuthority.Order order, int day) =>
        (order.At.AddDays(day), order.At.AddDays(day + 1));

    private void SuggestDay(int day) => _authority.Window = order => DayOf(order, day);
}
