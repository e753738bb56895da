using System.Net;
using System.Security.Cryptography;
using Gossip.Actors.Protocol;

namespace Gossip.Tests
{
    /// <summary>Is the protocol pure: no task, clock, randomness, I/O or lock?</summary>
    [Slow]
    public sealed class ArchitectureTests
    {
        private static readonly string[] Impure =
        [
            "System.Threading",
            "System.IO",
            "System.Net",
            "System.TimeProvider",
            "System.Environment",
            "System.Console",
            "System.AppDomain",
            "System.Diagnostics.Process",
            "System.Diagnostics.Stopwatch",
            "System.DateTime.get_Now",
            "System.DateTime.get_UtcNow",
            "System.DateTime.get_Today",
            "System.DateTimeOffset.get_Now",
            "System.DateTimeOffset.get_UtcNow",
            "System.Guid.NewGuid",
            "System.Guid.CreateVersion7",
            "System.Random.get_Shared",
            "System.Random..ctor",
            "System.Security.Cryptography.RandomNumberGenerator",
            "System.Security.Cryptography.ECDsa",
            "Microsoft.Data.Sqlite",
            "Microsoft.Extensions.Logging",
            "SQLitePCL",
            "Gossip.Actors.Node",
            "Gossip.Actors.Messaging",
            "Gossip.Actors.Network",
            "Gossip.Actors.Platform.Threading",
            "Gossip.Actors.Keys",
            "Gossip.Actors.Storage",
            "Gossip.Actors.Transport",
            "Gossip.Actors.Discovery",
            "Gossip.Actors.Platform.Telemetry",
        ];

        [Fact]
        public void The_protocol_is_pure()
        {
            // The wire compresses frames through streams, but only in memory.
            var references = ReferencesIn(folder => folder is ["Protocol", ..] and not [_, "Wire"]);

            // The scan sees signatures and bodies: it finds what the protocol may use.
            Assert.NotEmpty(References.To(references, typeof(IncrementalHash).FullName!));
            Assert.NotEmpty(References.To(references, "Gossip.Actors.Protocol.Wire.Proto.Header"));
            Assert.Empty(References.To(references, Impure));
        }

        [Fact]
        public void The_rules_of_features_are_pure()
        {
            var references = ReferencesIn(
                folder => folder is ["Features", _, "Rules"] or [_, "Entities", "History"]);

            Assert.NotEmpty(References.To(references, "Gossip.Actors.Protocol"));
            Assert.Empty(References.To(references, Impure));
        }

        [Theory]
        [InlineData("System.Threading.Tasks.Task")]
        [InlineData("System.Threading.Monitor")]
        [InlineData("System.IO.File")]
        [InlineData("System.IO.Stream")]
        [InlineData("System.Net.IPAddress")]
        [InlineData("System.TimeProvider")]
        [InlineData("System.Environment")]
        [InlineData("System.Security.Cryptography.RandomNumberGenerator")]
        public void The_scan_finds_what_it_forbids(string name)
        {
            var references = References.Of(
                typeof(Impurities.Sinner).Assembly, "Gossip.Tests.Impurities");
            Assert.NotEmpty(References.To(references, name));
            Assert.NotEmpty(References.To(References.To(references, name), Impure));
        }

        [Fact]
        public void The_scan_finds_a_node_that_waits()
        {
            var references = References.Of(
                typeof(Gossip.Actors.GossipNode).Assembly, "Gossip.Actors");
            Assert.NotEmpty(References.To(references, "System.Threading.Tasks"));
        }

        [Fact]
        public void An_iterator_is_no_impurity() => Assert.Empty(References.To(
            References.Of(typeof(Pure.Counter).Assembly, "Gossip.Tests.Pure"), Impure));

        /// <summary>Goes by folders, because the namespace of a public type can be another.
        /// </summary>
        private static string[] ReferencesIn(Func<string[], bool> selectsFolder)
        {
            var types = (
                from file in SourceTree.CSharp
                where file.Split('/') is ["src", "Gossip.Actors", .. var folder, _]
                    && selectsFolder(folder)
                let text = SourceTree.Read(file)
                from type in SourceTree.TypesIn(text)
                select $"{SourceTree.NamespaceOf(text)}.{type}").ToHashSet();
            return
            [
                .. from reference in References.Of(typeof(IStateMachine).Assembly, "Gossip.Actors")
                   let names = reference.Split(' ')[0].Split('.', '+', '`')
                   where Enumerable.Range(3, names.Length - 2)
                       .Any(count => types.Contains(string.Join('.', names[..count])))
                   select reference,
            ];
        }
    }
}

namespace Gossip.Tests.Pure
{
    internal static class Counter
    {
        public static IEnumerable<int> UpTo(int last)
        {
            for (var i = 1; i <= last; i++)
            {
                yield return i;
            }
        }
    }
}

namespace Gossip.Tests.Impurities
{
    /// <summary>Does, once, each thing that a machine must not do.</summary>
    internal sealed class Sinner(TimeProvider time)
    {
        private readonly object _gate = new();
        private readonly IPAddress _address = IPAddress.Loopback;

        public static async Task WaitAsync() => await Task.Yield();

        public static int Draw() => RandomNumberGenerator.GetInt32(6);

        public static long Length(Func<string> path)
        {
            // Deep inside a lambda: the scan must follow closures.
            Func<long> length = () =>
            {
                using Stream stream = File.OpenRead(path());
                return stream.Length;
            };
            return length();
        }

        public string Describe()
        {
            lock (_gate)
            {
                return $"{Environment.MachineName} {_address} {time.GetUtcNow()}";
            }
        }
    }
}
