using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.PublishSubscribe;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Library;

/// <summary>Checks what an editor offers to the author of an application.</summary>
public sealed partial class CompletionListTests
{
    private static readonly Type[] Exported = typeof(GossipNode).Assembly.GetExportedTypes();

    /// <summary>The methods and properties of a node, including extension methods.</summary>
    private static readonly MemberInfo[] NodeMembers =
    [
        .. typeof(GossipNode).GetMembers(BindingFlags.Public | BindingFlags.Instance)
            .Where(member => member is not MethodBase { IsSpecialName: true }),
        .. from type in Exported.Concat(typeof(object).Assembly.GetExportedTypes())
           where type.IsDefined(typeof(ExtensionAttribute))
           from method in type.GetMethods()
           where method.IsDefined(typeof(ExtensionAttribute))
               && method.GetParameters()[0].ParameterType.IsAssignableFrom(typeof(GossipNode))
           select method,
    ];

    /// <summary>What a custom store or transport implements, wraps or throws.</summary>
    private static readonly Type[] Extensions =
    [
        typeof(IEntryStore), typeof(DelegatingStore), typeof(MemoryStore), typeof(SqliteStore),
        typeof(PostgresStore), typeof(StoreException), typeof(ITransport),
        typeof(TransportException),
    ];

    /// <summary>The names in the code of the pages for users.</summary>
    private static readonly HashSet<string> Named =
    [
        .. from file in SourceTree.Files
           where ManualPage().IsMatch(file)
           from code in Find(Code(), SourceTree.Read(file))
           from name in Find(TypeName(), code)
           select name,
    ];

    [Fact]
    public void A_node_offers_at_most_64_names() =>
        Assert.InRange(NodeMembers.DistinctBy(member => member.Name).Count(), 1, 64);

    [Fact]
    public void The_reference_explains_exactly_the_names_that_a_node_offers() => Assert.Equal(
        NodeMembers.Select(member => member.Name).Distinct().Order(StringComparer.Ordinal),
        Find(ExplainedName(), SourceTree.Read("docs/reference/node.md"))
            .Order(StringComparer.Ordinal));

    [Fact]
    public void A_type_is_public_only_if_a_page_or_a_visible_signature_needs_it()
    {
        // An error message names the first type, and the mediator answers with the second.
        Type[] others =
        [
            typeof(HostedGossip), typeof(UnsubscribeAck), .. Extensions,
            .. typeof(Mqtt.MqttListener).GetMembers().SelectMany(TypesOf).SelectMany(WithArguments),
        ];
        var documented = Exported.Where(type => type.IsDefined(typeof(ExtensionAttribute))
            || Named.Contains(type.Name.Split('`')[0].Replace("Attribute", "")));

        Assert.Empty(Exported.Except(FindReachable(documented.Concat(others))));
    }

    [Fact]
    public void A_type_is_hidden_only_if_custom_stores_or_transports_need_it() =>
        Assert.Empty(Exported.Where(IsHidden).Except(FindReachable(Extensions)));

    /// <summary>The configuration binder of .NET sets only public properties.</summary>
    [Fact]
    public void The_only_hidden_member_is_the_one_for_the_configuration_binder() => Assert.Equal(
        [nameof(GossipOptions.BootstrapSection)],
        Exported.SelectMany(type => type.GetMembers())
            .Where(member => member.Module == typeof(GossipNode).Module && IsHidden(member))
            .Select(member => member.Name));

    [Theory]
    [InlineData(typeof(TopicCommit))]
    [InlineData(typeof(IConnection))]
    public void What_only_a_store_or_transport_needs_is_hidden(Type type) =>
        Assert.True(IsHidden(type));

    [Fact]
    public void No_method_of_the_main_namespace_needs_a_hidden_type() => Assert.Empty(
        from type in Exported
        where type.Namespace == typeof(GossipNode).Namespace && !IsHidden(type)
        from method in type.GetMethods()
        where !IsHidden(method)
        from used in method.GetParameters().Append(method.ReturnParameter)
            .SelectMany(parameter => WithArguments(parameter.ParameterType))
        where IsHidden(used)
        select $"{type.Name}.{method.Name} uses {used.Name}");

    /// <summary>Follows base types, and the signatures of public and protected members.</summary>
    private static HashSet<Type> FindReachable(IEnumerable<Type> roots)
    {
        const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic
            | BindingFlags.Instance | BindingFlags.Static;
        var reached = new HashSet<Type>();
        var open = new Queue<Type>(roots);
        while (open.TryDequeue(out var type))
        {
            if (type.Module == typeof(GossipNode).Module && type.IsVisible && reached.Add(type))
            {
                type.GetMembers(All).SelectMany(TypesOf).Concat(type.GetInterfaces())
                    .Concat([type.BaseType ?? type, type.DeclaringType ?? type])
                    .SelectMany(WithArguments).ToList().ForEach(open.Enqueue);
            }
        }

        return reached;
    }

    private static IEnumerable<Type> TypesOf(MemberInfo member) => member switch
    {
        Type nested => [nested],
        MethodInfo method when method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly =>
            method.GetParameters().Append(method.ReturnParameter).Select(p => p.ParameterType),
        _ => [],
    };

    private static IEnumerable<string> Find(Regex pattern, string text) =>
        pattern.Matches(text).Select(match => match.Groups[1].Value);

    [GeneratedRegex(@"^(README|docs/(?!internals/|reference/from-).*)\.md$")]
    private static partial Regex ManualPage();

    /// <summary>A name in the first column of a table.</summary>
    [GeneratedRegex(@"(?<=^\|[^|\n]*)`(\w+)`", RegexOptions.Multiline)]
    private static partial Regex ExplainedName();

    [GeneratedRegex("`+([^`]+)`+")]
    private static partial Regex Code();

    [GeneratedRegex(@"(?<![\w.])([A-Z]\w+)")]
    private static partial Regex TypeName();

    private static IEnumerable<Type> WithArguments(Type type) =>
        type.HasElementType ? WithArguments(type.GetElementType()!)
        : type.GenericTypeArguments.SelectMany(WithArguments)
            .Append(type.IsGenericType ? type.GetGenericTypeDefinition() : type);

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)
            is { State: EditorBrowsableState.Never };
}
