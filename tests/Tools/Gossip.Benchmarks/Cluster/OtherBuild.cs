using System.Reflection;
using System.Runtime.Loader;

namespace Gossip.Benchmarks.Cluster;

/// <summary>Runs a class of this program on the Gossip libraries in another build's folder.
/// </summary>
internal sealed class OtherBuild(string folder) : AssemblyLoadContext
{
    public object Create(Type type)
    {
        var copy = LoadFromAssemblyPath(type.Assembly.Location);
        return copy.CreateInstance(type.FullName!)!;
    }

    /// <summary>Akka finds Gossip's classes by name, so each build needs its own copy of it.
    /// </summary>
    protected override Assembly? Load(AssemblyName assemblyName)
    {
        var file = Path.Combine(folder, $"{assemblyName.Name}.dll");
        var isLibrary = assemblyName.Name!.Split('.')[0] is "Gossip" or "Akka";
        return isLibrary && File.Exists(file) ? LoadFromAssemblyPath(file) : null;
    }
}
