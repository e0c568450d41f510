using System.Runtime.ExceptionServices;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>Collects wrong settings and declarations, so that one start reports them all.</summary>
internal sealed class Mistakes
{
    private readonly List<ConfigurationException> _found = [];

    public void Add(string mistake) => _found.Add(new ConfigurationException(mistake));

    /// <summary>Notes the <see cref="ConfigurationException"/> that <paramref name="work"/> throws.</summary>
    public void Check(Action work)
    {
        try
        {
            work();
        }
        catch (ConfigurationException e)
        {
            _found.Add(e);
        }
    }

    /// <exception cref="ConfigurationException">One line with all mistakes.</exception>
    public void ThrowIfAny()
    {
        if (_found is [var only])
            ExceptionDispatchInfo.Throw(only);
        if (_found.Count > 0)
            throw new ConfigurationException(string.Join(" | ", _found.Select(mistake => mistake.Message).Distinct()));
    }
}
