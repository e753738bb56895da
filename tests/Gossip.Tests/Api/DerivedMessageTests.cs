using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json.Serialization;
using Gossip.Actors;

namespace Gossip.Tests.Library;

/// <summary>No member of a typed message is lost without an error.</summary>
[Row("F8")]
public sealed class DerivedMessageTests
{
    private readonly MessageTypes _types = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_is_written_under_its_runtime_type(bool isBaseRegistered)
    {
        _types.Add<Placed>("placed");
        if (isBaseRegistered)
        {
            _types.Add<OrderEvent>("event");
        }

        Assert.Equal(new Placed("1", 7), _types.Read(_types.Write<OrderEvent>(new Placed("1", 7))));
    }

    [Fact]
    public void A_message_that_no_reader_could_read_is_refused()
    {
        _types.Add<OrderEvent>("event");
        var refusal = Assert.Throws<GossipException>(
            () => _types.Write<OrderEvent>(new Placed("1", 7)));
        Assert.Equal("message-type-unknown", refusal.Code);
        Assert.Contains("Add<Placed>", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Row("G54")]
    public void A_message_is_refused_until_more_than_its_concrete_base_type_is_registered()
    {
        var card = new CardPayment(5, "visa");
        _types.Add<Payment>("payment");

        var refusal = Assert.Throws<GossipException>(() => _types.Write<Payment>(card));

        Assert.Equal("message-type-unknown", refusal.Code);
        Assert.Contains("Add<CardPayment>", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(card, _types.Read(_types.Add<CardPayment>("card").Write<Payment>(card)));
    }

    [Fact]
    public void A_base_type_that_lists_its_derived_types_keeps_its_name()
    {
        var payload = _types.Add<Shape>("shape").Add<Circle>("circle").Write<Shape>(new Circle(2));
        Assert.Equal("application/json; type=shape", Assert.Single(payload.Headers).Value);
        Assert.Equal(new Circle(2), _types.Read(payload));
    }

    [Fact]
    [Row("G54")]
    public void A_class_that_is_generated_at_run_time_arrives_as_its_base_class()
    {
        var builder = AssemblyBuilder
            .DefineDynamicAssembly(new("Proxies"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Proxies")
            .DefineType("CustomerProxy", TypeAttributes.Public, typeof(Customer));
        var proxy = (Customer)Activator.CreateInstance(builder.CreateType())!;
        proxy.Name = "Ada";
        _types.Add<Customer>("customer").Add<Customer[]>("customers");

        Assert.Equal("Ada", Assert.IsType<Customer>(_types.Read(_types.Write(proxy))).Name);
        Assert.Equal("Ada", ((Customer[])_types.Read(_types.Write<Customer[]>([proxy])))[0].Name);
    }

    public class Customer
    {
        public string Name { get; set; } = "";
    }

    private abstract record OrderEvent(string Id);

    private sealed record Placed(string Id, int Count) : OrderEvent(Id);

    private record Payment(int Amount);

    private sealed record CardPayment(int Amount, string Card) : Payment(Amount);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;
}
