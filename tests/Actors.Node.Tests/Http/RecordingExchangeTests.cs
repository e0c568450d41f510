using Actors.Hosting.Http.Recording;
using CsCheck;

namespace Actors.Tests.HttpHostingTests;

public sealed class RecordingExchangeTests
{
    [Fact]
    public void A_recording_that_is_too_large_for_a_frame_keeps_its_newest_part()
    {
        var random = new Random(1);
        var samples = Enumerable.Range(1, SampleFile.Seconds)
            .Select(second => new Hosting.Http.Recording.Sample(
                second, [.. new int[LatencyCounts.Steps].Select(_ => random.Next(1 << 24))], 0, 0, 0));

        var packed = RecordingExchange.Pack(new NodeRecording([.. samples], Trial: null));

        Assert.InRange(packed.Length, 40_000, 100_000);
        Assert.Equal(SampleFile.Seconds, RecordingExchange.Unpack(packed)!.Samples[^1].Second);
    }

    [Fact]
    public void Other_bytes_are_no_recording() => Gen.Byte.Array.Sample(bytes => RecordingExchange.Unpack(bytes) is null);
}
