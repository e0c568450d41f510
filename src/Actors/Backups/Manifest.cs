using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Membership;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>A group or keyspace in a backup. Its chunks have all its keys in order, whichever shards held them.</summary>
/// <param name="StateMachine">The type of the user's state machine.</param>
/// <param name="Revision">The highest revision of its groups.</param>
internal sealed record SavedPart(string Name, string StateMachine, int MachineLevel, long Revision)
{
    /// <summary>Null for a group.</summary>
    public PlaceOrder? Order { get; init; }

    /// <summary>The regions in which keys are at home.</summary>
    public IReadOnlyList<string> Homes { get; init; } = [];

    /// <summary>Only for a keyspace by range, and not in the backups of every version.</summary>
    public SavedBoundaries? Boundaries { get; init; }

    /// <summary>Null in the backups of 0.2.0 and earlier, and for the files of shards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SavedRevisions? Revisions { get; init; }

    /// <summary>The id of the group at each of the <see cref="SavedRevisions.Places"/>. Null unless increments can build on it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Owners { get; init; }

    /// <summary>In an increment: the ranges in which no row of an earlier point counts. Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SavedBoundaries? Replaced { get; init; }

    /// <summary>In an increment: true when an earlier point of the chain has keys.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HadKeys { get; init; }

    /// <summary>As <c>actors create</c> takes them.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>False when it came from a configuration, so that <see cref="Settings"/> has only the main ones.</summary>
    public bool IsCreated { get; init; }

    public long Keys { get; init; }

    public long Bytes { get; init; }

    public IReadOnlyList<string> Chunks { get; init; } = [];

    internal bool IsKeyspace => Order is not null;

    internal bool HasKeys => Keys > 0 || HadKeys;
}

/// <summary>The file that makes a backup exist. It is written last.</summary>
/// <param name="Generation">The folder of its chunks.</param>
/// <param name="KeyId">See <see cref="BackupCipher.KeyId"/>.</param>
internal sealed record Manifest(string Id, string ClusterId, DateTimeOffset Time, long Generation, string KeyId)
{
    public const int MaxBytes = 256 << 20;

    public const string Extension = ".json";

    public const string DraftExtension = ".draft";

    /// <summary>An empty file with a chunk's name and this extension says that the chunk was found bad.</summary>
    public const string BadExtension = ".bad";

    private const int FullFormat = 1;
    private const int IncrementFormat = 2;

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        WriteIndented = true,
        NewLine = "\n",
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    public string ClusterName { get; init; } = "";

    /// <summary>Null unless the cluster was restored from another one, by 0.4.0 or later.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimelineParent? Parent { get; init; }

    /// <summary>The newest backup in the folder that the cluster had not recorded when it made this one; usually empty.</summary>
    public string TwinBackup { get; init; } = "";

    public BackupSelection Selection { get; init; } = new();

    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>The groups and keyspaces that the cluster had, but its program lacked. Their last backups stay. Null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Retired { get; init; }

    /// <summary>
    /// The id of its cut. Null unless the replicas have noted their changes from there on, so that increments can follow.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UInt128? Cut { get; init; }

    /// <summary>Null for a full backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IncrementLink? Increment { get; init; }

    /// <summary>Null when the cluster had none, and in the backups of 0.4.0 and earlier.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<KeptContract>? Contracts { get; init; }

    public long UploadedBytes { get; init; }

    public IReadOnlyList<SavedPart> Parts { get; init; } = [];

    internal bool IsWhole => Selection.Scope is BackupScope.All && LeftOut.Count == 0;

    /// <summary>False for the result of <see cref="ShardFiles"/>, which has each shard at another moment.</summary>
    internal bool IsConsistentCut => Generation != ShardFiles.Generation;

    /// <summary>Null for a full backup.</summary>
    internal ChainFolder? Chain => Increment is null ? null : new ChainFolder(ClusterId, Increment.Base);

    internal string Path => new StoredPoint(ClusterId, Id, Chain).Path;

    /// <summary>A copy that is written first. It only keeps the chunks from being removed.</summary>
    internal string DraftPath => DraftPathOf(ClusterId, Id);

    internal string ChunkFolder => Chain?.Chunks ?? FormattableString.Invariant($"{ClusterId}/chunks/{Generation}");

    internal IEnumerable<string> Chunks => Parts.SelectMany(part => part.Chunks);

    internal BackupSummary Summary => new(Id, ClusterId, Time)
    {
        Selection = Selection,
        Parts = [.. Parts.Select(part => BackupSelection.Of(part.Name, part.IsKeyspace))],
        LeftOut = LeftOut,
        Keys = Parts.Sum(part => part.Keys),
        Bytes = Parts.Sum(part => part.Bytes),
        UploadedBytes = UploadedBytes,
        IsEncrypted = KeyId.Length > 0,
        KeyId = KeyId,
        ClusterName = ClusterName,
    };

    private int Format => Increment is null ? FullFormat : IncrementFormat;

    /// <summary>True for the form that the id of a full backup has.</summary>
    public static bool IsId(string id) => id.Length > 0 && id.All(c => c == '-' || char.IsAsciiHexDigitLower(c));

    /// <summary>Ids sort by their time.</summary>
    public static string IdOf(DateTimeOffset time, int random) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:yyyyMMdd-HHmmss-fff}{random & 0xffff:x4}");

    /// <summary>True when the id alone shows that its backup was older than <paramref name="age"/> at that time.</summary>
    public static bool IsOlder(string id, TimeSpan age, DateTimeOffset at) =>
        age < at - DateTimeOffset.MinValue && string.CompareOrdinal(id, IdOf(at - age, 0)) < 0;

    public static string PathOf(string cluster, string id) => $"{cluster}/backups/{id}{Extension}";

    public static string DraftPathOf(string cluster, string id) => $"{cluster}/backups/{id}{DraftExtension}";

    public static bool IsHex(string? name, int length) => name?.Length == length && name.All(char.IsAsciiHexDigitLower);

    /// <summary>The name of the chunk that a file holds, or marks as bad. Null for any other file.</summary>
    public static string? ChunkOf(string file)
    {
        var name = file.EndsWith(BadExtension, StringComparison.Ordinal) ? file[..^BadExtension.Length] : file;
        return IsHex(name, 64) ? name : null;
    }

    /// <summary>Reads a file. The signature counts only if one of the ciphers has the key of the backup.</summary>
    public static Manifest Decode(string path, byte[] file, params IEnumerable<BackupCipher> ciphers)
    {
        try
        {
            var signed = JsonSerializer.Deserialize<Signed>(file, Json) ?? throw new JsonException();
            if (signed.Format is not (FullFormat or IncrementFormat))
                throw Refused(
                    $"{path} has format {signed.Format}, and this program reads up to format {IncrementFormat}: use a later version");
            var content = JsonMarshal.GetRawUtf8Value(signed.Backup);
            var plain = new BackupCipher([]);
            if (plain.SignatureOf(content) == signed.Checksum && signed.Backup.Deserialize<Manifest>(Json) is { } read
                && read.Format == signed.Format
                && (read.Path == path || read.DraftPath == path)
                && IsAuthentic(read, content, signed.Signature)
                && read.Parts.All(part => part is not null && Name.IsValid(part.Name)) && read.Chunks.All(name => IsHex(name, 64)))
            {
                return read;
            }
        }
        catch (JsonException)
        {
            // The line below says it.
        }

        throw Refused($"the manifest {path} is altered: use another backup, and delete that file");

        bool IsAuthentic(Manifest read, ReadOnlySpan<byte> content, string signature) =>
            ciphers.FirstOrDefault(each => each.KeyId == read.KeyId) is not { } cipher || cipher.SignatureOf(content) == signature;
    }

    public IEnumerable<SavedPart> PartsOf(BackupSelection wanted) => Parts.Where(wanted.Includes);

    public SavedPart? PartLike(SavedPart other) =>
        Parts.FirstOrDefault(part => part.Name == other.Name && part.IsKeyspace == other.IsKeyspace);

    public byte[] Encode(BackupCipher cipher)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(this, Json);
        if (content.Length > MaxBytes - 1024)
            throw Refused($"the manifest would be over its limit of {MaxBytes >> 20} MiB: back up the keyspaces one by one");
        var (checksum, signature) = (new BackupCipher([]).SignatureOf(content), cipher.SignatureOf(content));
        var head = $"{{\"format\": {Format}, \"checksum\": \"{checksum}\", \"signature\": \"{signature}\", \"backup\":\n";
        return [.. Encoding.UTF8.GetBytes(head), .. content, .. "}\n"u8];
    }

    internal sealed record Signed(int Format, string Checksum, string Signature, JsonElement Backup);
}
