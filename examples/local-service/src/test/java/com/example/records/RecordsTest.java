package com.example.records;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(properties = "records.folder=build/records")
class RecordsTest {
  @Autowired Records records;

  @Test
  void readsWhatItHasStored() throws Exception {
    records.store(1, "Two books");

    assertEquals("Two books", records.read(1));
  }
}
