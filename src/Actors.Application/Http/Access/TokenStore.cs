using System.Security.Cryptography;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting.Http;

/// <summary>
/// The tokens that a node accepts: the one of the file <c>token</c>, and the named ones, which it reads again every second.
/// </summary>
internal sealed class TokenStore : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _reading = new();
    private readonly string _file;
    private readonly Token[] _first;
    private readonly ILogger _log;
    private readonly ITimer? _timer;
    private string? _text;
    private volatile Token[] _tokens;
    private volatile bool _isRequired;

    /// <exception cref="ConfigurationException">The file has a wrong line, or is set and cannot be read.</exception>
    public TokenStore(NodeInfo node, ILogger<TokenStore> log)
    {
        _log = log;
        _file = node.Access.TokensIn(node.TlsFolder) ?? "";
        _tokens = _first = node.Token.Length > 0 ? [new Token(NodeIdentity.TokenFile, Right.Operate, Token.HashOf(node.Token), [])] : [];
        _isRequired = _first.Length > 0;
        if (node.Access.TokensFile is not null && !File.Exists(_file))
            throw new ConfigurationException($"the tokens file {_file} does not exist: 'actors token new' creates it");
        if (_file.Length == 0)
            return;
        Read(fault => throw new ConfigurationException(fault));
        _timer = TimeProvider.System.CreateTimer(_ => ReadAgain(), null, Interval, Interval);
    }

    /// <summary>Raised after the named tokens have changed.</summary>
    public event Action? Changed;

    /// <summary>True once the node has had a token or a tokens file. Deleting the file does not open the node.</summary>
    public bool IsRequired => _isRequired;

    /// <summary>
    /// Reads the lines of a tokens file. Wrong lines are left out, so that a mistake does not keep a revoked token alive.
    /// </summary>
    public static IReadOnlyList<Token> Parse(string text, string file, Action<string> onFault)
    {
        var tokens = new List<Token>();
        foreach (var (index, line) in text.Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            if (line.Length == 0 || line[0] == '#')
                continue;
            try
            {
                var token = Token.Parse(line);
                if (tokens.Find(other => other.Name == token.Name || other.Hash.SequenceEqual(token.Hash)) is { } same)
                    throw new FormatException($"token '{same.Name}' has the same name or hash");
                tokens.Add(token);
            }
            catch (FormatException e)
            {
                onFault($"{file}, line {index + 1}: {e.Message}");
            }
        }

        return tokens;
    }

    /// <summary>The token with this secret. Null for none.</summary>
    public Token? Find(string secret)
    {
        // Compares all hashes in constant time, so that the time does not show how much was right.
        var hash = Token.HashOf(secret);
        Token? found = null;
        foreach (var token in _tokens)
            found = CryptographicOperations.FixedTimeEquals(hash, token.Hash) ? found ?? token : found;
        return found;
    }

    /// <summary>Reads the file now.</summary>
    public void ReadAgain()
    {
        if (_file.Length > 0 && Read(fault => _log.LogWarning("{Fault}", fault)))
            Changed?.Invoke();
    }

    public void Dispose() => _timer?.Dispose();

    private bool Read(Action<string> onFault)
    {
        lock (_reading)
        {
            string text, fault = "";
            try
            {
                text = File.Exists(_file) ? File.ReadAllText(_file) : "";
                _isRequired |= text.Length > 0 || File.Exists(_file);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _isRequired = true;
                fault = $"{_file} cannot be read, so its tokens are refused: {e.Message}";
                text = "#";     // differs from the last text, so the fault is reported once
            }

            if (text == _text)
                return false;
            if (fault.Length > 0)
                onFault(fault);
            (_text, _tokens) = (text, [.. _first, .. Parse(text, _file, onFault)]);
            return true;
        }
    }
}
