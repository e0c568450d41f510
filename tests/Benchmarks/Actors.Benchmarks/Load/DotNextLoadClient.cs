using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Actors.Benchmarks.Servers;

namespace Actors.Benchmarks.Load;

/// <summary>Sends all waiting requests to the leader of DotNext at once, so that they share a round of Raft.</summary>
internal sealed class DotNextLoadClient : IRecordClient
{
    public const string Kind = "dotnext";

    private readonly TcpClient _connection = new() { NoDelay = true };
    private readonly Channel<Request> _waiting = Channel.CreateUnbounded<Request>(new UnboundedChannelOptions { SingleReader = true });
    private readonly byte[][] _keys = [.. Enumerable.Range(0, LoadClients.Keys).Select(k => Encoding.UTF8.GetBytes(LoadClients.Key(k)))];
    private readonly byte[] _value;
    private readonly Task _exchanging;

    public DotNextLoadClient(string endpoint, int valueBytes)
    {
        _value = LoadClients.Value(valueBytes);
        _connection.Connect(IPEndPoint.Parse(endpoint));
        _exchanging = ExchangeAsync(_connection.GetStream());
    }

    public Task WriteAsync(int key) => SendAsync(_keys[key], _value);

    public async Task ReadAsync(int key)
    {
        if (await ReadLengthAsync(_keys[key]) != _value.Length)
            throw new InvalidDataException($"dotnext: {LoadClients.Key(key)} does not hold what was written");
    }

    public Task PutAsync(byte[] key, byte[] value) => SendAsync(key, value);

    public Task<long> ReadLengthAsync(byte[] key) => SendAsync(key, []);

    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.Complete();
        await _exchanging;
        _connection.Dispose();
    }

    private Task<long> SendAsync(byte[] key, byte[] value)
    {
        var answer = new TaskCompletionSource<long>();      // callers continue at once, so their next requests join the next round
        ObjectDisposedException.ThrowIf(!_waiting.Writer.TryWrite(new Request(key, value, answer)), this);
        return answer.Task;
    }

    private async Task ExchangeAsync(NetworkStream stream)
    {
        var input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 1 << 20));
        var (output, sent) = (new ArrayBufferWriter<byte>(), new Queue<TaskCompletionSource<long>>());
        while (await _waiting.Reader.WaitToReadAsync())
        {
            output.ResetWrittenCount();
            while (_waiting.Reader.TryRead(out var request))
            {
                Frame.Write(output, request.Key, request.Value);
                sent.Enqueue(request.Answer);
            }

            try
            {
                using var limit = new CancellationTokenSource(LoadClients.Timeout);
                await Task.WhenAll(stream.WriteAsync(output.WrittenMemory, limit.Token).AsTask(), ReceiveAsync(input, sent, limit.Token));
            }
            catch (Exception e)
            {
                stream.Close();     // a late answer would be taken for that of another request
                while (sent.TryDequeue(out var answer))
                    answer.SetException(new IOException($"dotnext: no answer: {e.Message}"));
            }
        }
    }

    private static async Task ReceiveAsync(PipeReader input, Queue<TaskCompletionSource<long>> sent, CancellationToken limit)
    {
        while (sent.Count > 0)
        {
            if (await input.ReadAsync(limit) is not { IsCompleted: false, Buffer: var answers })
                throw new IOException("the leader has closed the connection");
            while (Frame.TryTake(ref answers, out _, out var value))
                sent.Dequeue().SetResult(value.Length);
            input.AdvanceTo(answers.Start, answers.End);
        }
    }

    private readonly record struct Request(byte[] Key, byte[] Value, TaskCompletionSource<long> Answer);
}
