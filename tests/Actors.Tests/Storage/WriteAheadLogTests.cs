using System.Text;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>What the write-ahead log reads after a crash, and what it reports as damage.</summary>
public class WriteAheadLogTests
{
    private const int SegmentBytes = 400;

    [Fact, Gate]
    public void A_flipped_bit_is_reported_or_corrected()
    {
        var disk = Written(records: 12, out var ends);
        var records = Records(disk);
        foreach (var file in disk.Files)
        {
            var written = file.Content;
            for (var bit = 0; bit < 8 * ends[file.Name]; bit++)
            {
                file.Content = [.. written];
                file.Content[bit / 8] ^= (byte)(1 << bit % 8);
                Assert.True(Damage(disk) is not null || Records(disk).SequenceEqual(records), $"bit {bit} of {file.Name}");
            }

            file.Content = written;
        }
    }

    [Fact]
    public void A_last_record_that_was_written_in_part_is_dropped()
    {
        var disk = Written(records: 5, out var ends);
        var last = disk.Files.Last(file => ends[file.Name] > 0);
        var whole = last.Content;
        var record = Records(disk)[^1];
        for (var left = 0; left < record.Size - LogRecord.Alignment; left++)
        {
            last.Content = [.. whole[..(record.At + left)], .. new byte[whole.Length - record.At - left]];
            Assert.Equal(4, Records(disk).Count);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_missing_file_is_reported(int file)
    {
        var disk = Written(records: 12, out _);
        Assert.Equal(3, Records(disk).Count(record => record.At == 0));
        disk.Files[file].Delete();
        Assert.NotNull(Damage(disk));
    }

    [Fact]
    public void A_cut_at_any_place_of_any_file_is_reported_or_loses_nothing()
    {
        var disk = Written(records: 12, out _);
        var records = Records(disk);
        foreach (var file in disk.Files)
        {
            var written = file.Content;
            for (var length = 0; length < written.Length; length++)
            {
                file.Content = written[..length];
                Assert.True(Damage(disk) is not null || Records(disk).SequenceEqual(records), $"{length} bytes of {file.Name}");
            }

            file.Content = written;
        }
    }

    [Fact]
    public void A_log_that_an_older_program_has_continued_is_read_completely()
    {
        var disk = Written(records: 12, out _);
        disk.Last = 1;
        Assert.Equal(12, Records(disk).Count);
        Assert.Equal(3u, disk.Last);
    }

    [Fact]
    public void A_log_that_ends_before_the_last_flush_is_reported()
    {
        var disk = Written(records: 3, out _);
        disk.SetStart(new LogStart(1, new LogPlace(1, SegmentBytes)));
        Assert.Contains("ends at", Damage(disk), StringComparison.Ordinal);
    }

    [Fact]
    public void A_record_that_is_larger_than_a_segment_has_its_own_file()
    {
        var disk = new SimulatedDisk(new Random(1));
        disk.SetStart(new LogStart(1, new LogPlace(1, 0)));
        var log = new WriteAheadLog(disk, _ => Task.CompletedTask, SegmentBytes);
        log.Recover(disk.Start!.Value, _ => { });
        foreach (var size in (int[])[10, 5 * SegmentBytes, 10])
            log.Append(Writes(1, size));
        Assert.Equal(3, Records(disk).Count);
        Assert.Equal(3, disk.Files.Count);
    }

    private static SimulatedDisk Written(int records, out Dictionary<string, int> ends)
    {
        var disk = new SimulatedDisk(new Random(1));
        disk.SetStart(new LogStart(1, new LogPlace(1, 0)));
        var log = new WriteAheadLog(disk, _ => Task.CompletedTask, SegmentBytes);
        log.Recover(disk.Start!.Value, _ => { });
        for (var i = 1; i <= records; i++)
            log.Append(Writes(i, size: 10 + i));
        ends = disk.Files.ToDictionary(file => file.Name, file => file.Content.Length);
        foreach (var file in disk.Files)
            file.Content = [.. file.Content, .. new byte[100]];
        return disk;
    }

    private static WriteSet Writes(int number, int size)
    {
        var writes = new WriteSet();
        writes.Put(Table.State, Encoding.ASCII.GetBytes($"key {number}"), Enumerable.Repeat((byte)number, size).ToArray());
        return writes;
    }

    private static List<(int At, int Size, ulong Checksum)> Records(SimulatedDisk disk)
    {
        var records = new List<(int, int, ulong)>();
        new WriteAheadLog(disk, _ => Task.CompletedTask, SegmentBytes).Recover(disk.Start!.Value, record => records.Add(((int)LogRecord.PlaceOf(record.Span).Offset, record.Length, LogRecord.ChecksumOf(record.Span))));
        return records;
    }

    private static string? Damage(SimulatedDisk disk)
    {
        try
        {
            Records(disk);
            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }
}
