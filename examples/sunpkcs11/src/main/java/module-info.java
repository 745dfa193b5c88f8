module com.example.invoices {
  exports com.example.invoices;
}
