import{a as o,b as r,c as m}from"./chunk-RUOU4XPS.js";import"./chunk-AW3M6UI7.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
