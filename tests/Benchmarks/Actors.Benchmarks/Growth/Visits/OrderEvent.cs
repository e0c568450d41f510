using System.Text;

namespace Actors.Benchmarks.Growth.Visits;

/// <summary>An event of an order, with about 200 bytes of JSON and one of ten tags.</summary>
/// <param name="Writer">Akka draws a new one each time that an actor starts.</param>
internal sealed record OrderEvent(string Id, int Number, string Tag, DateTime Time, string Writer, byte[] Json)
{
    public const int PerId = 10;
    public const int Tags = 10;

    /// <summary>The id of Akka's serializer for arrays of bytes.</summary>
    public const int Serializer = 4;

    public static string IdOf(int order) => $"order-{(ulong)order * 0x9E3779B97F4A7C15:x16}";

    public static string TagOf(int order) => $"tag-{order % Tags}";

    public static byte[] JsonOf(string id, DateTime time, Random random) => Encoding.UTF8.GetBytes(
        $$"""{"orderId":"{{id}}","lineId":"{{GuidOf(random)}}","at":"{{time:O}}","article":"A-{{random.Next(10_000)}}","quantity":"""
        + $$"""{{random.Next(1, 10)}},"unitPriceCents":{{random.Next(20_000)}},"currency":"EUR"}""");

    /// <summary>The same history for each journal. Each id gets a first event, and all further ones go to random ids.</summary>
    /// <param name="later">So many events follow the usual ones.</param>
    public static IEnumerable<OrderEvent> History(int ids, long later = 0)
    {
        var random = new Random(1);
        var highest = new int[ids];
        var time = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        for (var i = 0L; i < ((long)ids * PerId) + later; i++)
        {
            var order = i < ids ? (int)i : random.Next(ids);
            var id = IdOf(order);
            time += TimeSpan.FromSeconds(random.NextDouble());
            yield return new OrderEvent(id, ++highest[order], TagOf(order), time, $"{GuidOf(random)}", JsonOf(id, time, random));
        }
    }

    private static Guid GuidOf(Random random)
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return new Guid(bytes);
    }
}
