using System.Globalization;
using System.Text;

namespace Actors.Benchmarks.Load;

/// <summary>The records of the YCSB workloads, and how popular each is.</summary>
internal sealed class YcsbRecords
{
    private const double Exponent = 0.99;

    /// <summary>An odd factor gives each number another key, and spreads the popular records over all keys.</summary>
    private const ulong Scatter = 0x9E3779B97F4A7C15;

    private readonly double[] _weights;     // of each record and all before it
    private readonly int _valueBytes;

    public YcsbRecords(int count, int valueBytes)
    {
        var sum = 0.0;
        _weights = [.. Enumerable.Range(1, count).Select(rank => sum += Math.Pow(rank, -Exponent))];
        _valueBytes = valueBytes;
    }

    /// <summary>Chooses a record by Zipf's law. The formula of the cache benchmarks gives the first records too little.</summary>
    public int Next()
    {
        var at = Array.BinarySearch(_weights, Random.Shared.NextDouble() * _weights[^1]);
        return at < 0 ? ~at : at;
    }

    /// <summary>Writes new random bytes, which no store can compress.</summary>
    public Task WriteAsync(IRecordClient client, int record)
    {
        var value = new byte[_valueBytes];
        Random.Shared.NextBytes(value);
        return client.PutAsync(KeyOf(record), value);
    }

    public async Task ReadAsync(IRecordClient client, int record)
    {
        if (await client.ReadLengthAsync(KeyOf(record)) != _valueBytes)
            throw new InvalidDataException($"record {record} does not hold what was written");
    }

    public static byte[] KeyOf(int record) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"user{unchecked((ulong)record * Scatter)}"));
}
