using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;
using System.Text;

namespace Actors.Application.Tests.NewAkka;

/// <summary>Copies of Akka's assemblies in which some internals have other names. Akka's own code refers to them by their rows.</summary>
internal sealed class RenamedAkka
{
    private readonly Dictionary<string, byte[]> _images = [];       // by the names of their files

    /// <param name="members">As <see cref="Wire.AkkaUse"/> has found them.</param>
    public RenamedAkka(params IEnumerable<(string Name, object? Found)> members)
    {
        foreach (var (name, found) in members.DistinctBy(member => member.Name))
        {
            var file = (found as Assembly ?? ((MemberInfo)found!).Module.Assembly).Location;
            _images.TryAdd(Path.GetFileName(file), File.ReadAllBytes(file));
            var image = _images[Path.GetFileName(file)];
            if (found is MemberInfo member)
                Rename(image, member);
            else
                ChangeText(image, name.Split('\'')[1]);
        }
    }

    /// <summary>Loads the core library once more, on this Akka, while <paramref name="work"/> runs.</summary>
    public T WithLibrary<T>(Func<Module, T> work)
    {
        var context = new Context(_images);
        var result = work(context.LoadFromAssemblyPath(typeof(ActorsConfig).Assembly.Location).ManifestModule);
        context.Unload();
        return result;
    }

    /// <summary>Fills a folder with the program of these tests, on this Akka.</summary>
    /// <returns>The file to run.</returns>
    public string CopyProgramTo(string folder)
    {
        var program = Path.GetFileName(typeof(RenamedAkka).Assembly.Location);
        foreach (var entry in new DirectoryInfo(AppContext.BaseDirectory).EnumerateFileSystemInfos())
        {
            var copy = Path.Combine(folder, entry.Name);
            if (_images.TryGetValue(entry.Name, out var image))
                File.WriteAllBytes(copy, image);
            else if (entry.Name == program)     // the runtime would follow a link, and load the Akka beside its target
                File.Copy(entry.FullName, copy);
            else
                File.CreateSymbolicLink(copy, entry.FullName);
        }

        return Path.Combine(folder, program);
    }

    // A name is an offset in the heap of names, so adding one drops its first letter. A constructor gets other parameters instead.
    private static void Rename(byte[] image, MemberInfo member)
    {
        using var file = new PEReader(new MemoryStream([.. image]));
        var metadata = file.GetMetadataReader();
        var nameSize = IndexSize(HeapIndex.String);
        var name = RowOf(member.MetadataToken)[(member switch { Type => 4, MethodBase => 8, _ => 2 })..];
        if (member is ConstructorInfo constructor)
        {
            var others = member.Module.GetTypes().Where(type => !type.IsGenericType).SelectMany(type => type.GetConstructors());
            var other = others.First(each => each.GetParameters() is var parameters
                && parameters.Length == constructor.GetParameters().Length && parameters[0].ParameterType != typeof(string));
            RowOf(other.MetadataToken).Slice(8 + nameSize, IndexSize(HeapIndex.Blob)).CopyTo(name[nameSize..]);
        }
        else if (nameSize == 2)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(name, (ushort)(BinaryPrimitives.ReadUInt16LittleEndian(name) + 1));
        }
        else
        {
            BinaryPrimitives.WriteInt32LittleEndian(name, BinaryPrimitives.ReadInt32LittleEndian(name) + 1);
        }

        int IndexSize(HeapIndex heap) => metadata.GetHeapSize(heap) > ushort.MaxValue ? 4 : 2;

        Span<byte> RowOf(int token)
        {
            var table = (TableIndex)(token >> 24);
            var start = file.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(table);
            return image.AsSpan(start + (((token & 0xFFFFFF) - 1) * metadata.GetTableRowSize(table)));
        }
    }

    private static void ChangeText(byte[] image, string text)
    {
        var bytes = Encoding.Unicode.GetBytes(text);
        for (int at; (at = image.AsSpan().IndexOf(bytes)) >= 0;)
            image[at] = (byte)'x';
    }

    private sealed class Context(Dictionary<string, byte[]> images) : AssemblyLoadContext(isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName name)
        {
            var file = $"{name.Name}.dll";
            if (images.TryGetValue(file, out var image))
                return LoadFromStream(new MemoryStream(image));
            var isAkkas = file.StartsWith("Akka.", StringComparison.Ordinal);
            return isAkkas ? LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, file)) : null;
        }
    }
}
