using System.Runtime.ExceptionServices;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>Collects wrong settings and declarations, so that one start reports them all.</summary>
internal sealed class Mistakes
{
    private readonly List<ConfigurationException> _found = [];
    private bool _isReported;

    public void Add(string mistake) => Add(new ConfigurationException(mistake));

    /// <summary>After the report, a mistake is thrown at once.</summary>
    public void Add(ConfigurationException mistake) => _found.Add(_isReported ? throw mistake : mistake);

    /// <summary>Notes the <see cref="ConfigurationException"/> that <paramref name="work"/> throws.</summary>
    public void Check(Action work)
    {
        try
        {
            work();
        }
        catch (ConfigurationException e)
        {
            Add(e);
        }
    }

    /// <exception cref="ConfigurationException">One line with all mistakes.</exception>
    public void ThrowIfAny()
    {
        _isReported = true;
        if (_found is [var only])
            ExceptionDispatchInfo.Throw(only);
        if (_found.Count > 0)
            throw new ConfigurationException(string.Join(" | ", _found.Select(mistake => mistake.Message).Distinct()));
    }
}
